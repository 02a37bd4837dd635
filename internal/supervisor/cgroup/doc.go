// Package cgroup creates a cgroup for each program below the cgroup of the daemon. Start reading at
// Groups.Make.
//
// Only cgroup v2 is supported. To set limits, the daemon must control its own cgroup, which a systemd unit
// allows with Delegate=yes. A cgroup that enables controllers for its children may not contain processes, so
// the daemon then moves itself into a cgroup next to those of its programs.
//
// All cgroup names contain the pid of the daemon, which does not change in an in-place upgrade. Several daemons
// can therefore share a cgroup, and a new daemon removes the empty cgroups of a killed one.
package cgroup
