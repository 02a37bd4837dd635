// Package pause halts a set of processes for a moment. It freezes their cgroups, and sends SIGSTOP to those that have
// none.
//
// Before a [Pause] halts anything, it tells a [Guard], which runs in a process of its own. The guard resumes the
// processes if the daemon dies, hangs or executes another binary.
package pause
