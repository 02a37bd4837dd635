// Package posix provides the names of signals and the numbers of resource limits on every operating system.
//
// supervisorctl shares the packages config and process with the daemon, and must also compile for Windows, where
// golang.org/x/sys/unix is not available. Code that only the daemon uses imports that package directly.
package posix
