// Package usage records what the programs of a node have used, when they were up, and how busy the host was: each
// minute for six hours, and each ten minutes for a week.
//
// Reporting to a [Recorder] and measuring never wait for the disk. Every minute the Recorder appends a small checkpoint,
// so a crash loses at most one minute. Every ten minutes and at the end, it merges the new values into the blocks of the
// file. The number of programs that were up bounds the size of the file and the memory; see docs/state.md. Of a damaged
// file, the blocks that can be read are used.
//
// Nothing here has a timer. The ticks of the process manager, for which the daemon wakes up anyway, have the programs measured once a minute.
//
// Availability is the share of the time in which a program was RUNNING, of the time in which it was meant to run: the rest is from the moment when it
// failed to the moment when it was RUNNING again or was stopped. A start that was ordered is not missed time, one after a failure is, and so is the time in
// which it is unhealthy. The time between two runs of a schedule does not count.
package usage
