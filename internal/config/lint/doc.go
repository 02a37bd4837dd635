// Package lint finds mistakes in a configuration that the daemon accepts, such as commands that cannot start, shell
// syntax without a shell, programs that fork into the background, or a wrong address for supervisorctl.
//
// Start reading in lint.go, where programChecks and fileChecks list all checks. source.go gives the checks access to
// the configuration, explain.go adds hints to the errors of the loader, and the other files hold the checks by topic.
//
// A check that is not certain reports nothing, because a false alarm is worse than a missed problem. The checks
// inspect the host through a [Machine]. They start no programs, write no files and only use the network for DNS.
package lint
