// Package usage records the CPU use, memory use and availability of a node's programs, and the load of the
// host. It keeps one value per minute for six hours, and one value per ten minutes for a week.
//
// Reporting to a [Recorder] and measuring never wait for the disk. Every minute the Recorder appends a small
// checkpoint, so a crash loses at most one minute. Every ten minutes and on Close, it merges the new values
// into the blocks of the file. File size and memory use are bounded, and depend on how many programs have been
// running; see docs/cluster/backups.md. The readable blocks of a damaged file are still used.
//
// The package has no timers. The process manager's tick events, which wake up the daemon anyway, trigger one
// measurement per minute.
//
// Availability is the time in which a program was RUNNING, divided by the time in which it was meant to run.
// Downtime ("missed" time) lasts from a failure until the program is RUNNING again or is stopped, and includes
// the time in which it is unhealthy. A requested start and the time between two scheduled runs do not count as
// downtime.
//
// Start with recorder.go. The file format is in block.go and store.go.
package usage
