// Package leftover keeps a file of the children of a daemon, so that the next one finds what is left of them when this one is killed.
//
// A child is written down before it is forked, by the inodes of its pipes, and again with its pid. So there is no moment at which the death of the daemon
// leaves an unrecorded child. The file is appended to and never synced: what was written survives the end of the process, and a crash of the host leaves no
// children. It is written anew when most of it is about children that have gone.
//
// A process is known by its pid, its start time, the boot and the namespace of its pid. One that differs in any of them is a stranger.
package leftover
