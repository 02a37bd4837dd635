// Package posix has the small parts of the system's interface that several packages need.
//
// It provides the names of signals and the numbers of resource limits on every operating system, because supervisorctl
// shares the packages config and process with the daemon, and must also compile for Windows, where
// golang.org/x/sys/unix is not available.
package posix
