// Package progress defines the notes in which a roll-out reports its progress.
//
// A [Note] has a text, which scripts read and which therefore keeps its wording, and [Facts], by which code decides.
// A [Failure] likewise accompanies the text of an error.
// Both travel from the nodes to the Master and on to the client, so the package imports no part of the daemon.
package progress
