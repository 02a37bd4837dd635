// Package cgroup gives programs cgroups of their own, below the cgroup of the daemon.
//
// Only version 2 is used. Where its controllers are needed, the daemon has to control its cgroup: a systemd unit says so with Delegate=yes. As a cgroup
// whose controllers are handed on may have no processes itself, the daemon then moves into one beside those of its programs.
//
// All names begin with the pid of the daemon, which an upgrade in place keeps. So several daemons may share a cgroup, and what one that was killed
// has left empty is removed by the next.
package cgroup
