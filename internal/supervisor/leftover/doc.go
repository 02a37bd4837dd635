// Package leftover records the children of a daemon in a file, so that the next daemon can find the survivors
// if this daemon is killed. It also finds and kills process trees by reading /proc. Start reading at File and
// File.Fork.
//
// A child is recorded before the fork, by the inodes of its pipes, and again afterwards with its pid. The
// daemon can therefore die at any time without leaving an unrecorded child. The file is appended to and never
// synced: written data survives the death of the process, and no child survives a crash of the host. The file
// is rewritten when it mostly describes children that have exited.
//
// The file also lists the stops that a crash of the daemon must not undo; see stops.go.
//
// A process is identified by its pid, its start time, the boot ID and its PID namespace. All four must match.
package leftover
