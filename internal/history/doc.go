// Package history keeps what has happened on a node, why, and which user did it.
//
// Guarantees of the [Log]: Add never waits for the disk; a record that a client has seen survives the end of the daemon, whatever ends it, and each is on
// disk within a second; numbers grow by one, over restarts too; the files are bounded, half of them for changes of processes and half for the rest, so that
// a flapping program cannot push out user actions. What cannot be read in a file is left out. While there is no disk, or it takes nothing, the newest
// records stay in memory: the log never keeps a daemon from working.
package history
