// Package usage keeps what the programs of a node have used and when they were up: each minute for six hours, each ten minutes for a week.
//
// Guarantees: telling a [Recorder] something never waits for the disk. What is new is written in one go every ten minutes and at the end, so that a
// crash costs ten minutes at most. File and memory are bounded by the number of programs that were up, see docs/state.md. Of a damaged
// file, the blocks that can be read are used.
//
// Nothing here has a timer. The ticks of the process manager, for which the daemon wakes up anyway, have the programs measured once a minute.
//
// Availability is the share of the time in which a program was RUNNING, of the time in which it was meant to run: the rest is from the moment when it
// failed to the moment when it was RUNNING again or was stopped. A start that was ordered is not missed time, one after a failure is, and so is the time in
// which it is unhealthy. The time between two runs of a schedule does not count.
package usage
