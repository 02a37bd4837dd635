// Package eventlog keeps what a node must not forget: the event log, and small state files.
//
// Guarantees of the [Log]: Append never waits for the disk; a record that AppendSync returned for is on disk and survives
// SIGKILL and power loss; numbers grow, and none that was given out is ever given out again, not after a crash, not after
// everything was pruned, not after the file was damaged; the log is bounded by age and count, and so is its file. Of a damaged file, what
// can be read is used: the log never keeps a node from starting. No writer waits for a reader, however slowly that takes what it reads.
//
// Guarantees of the [Folder]: a state file is either the old one or the new one, whatever happens in between; fields of a later release
// survive an earlier one; a damaged file is kept for inspection and named in the log, and its copy is used. Nothing that is wrong with it keeps
// a daemon from starting, and what could not be read is not written over.
//
// A [File] is what the log, the agreements and the usage of the programs stand on. It takes over what earlier releases have kept in databases.
//
// All methods may be called from any goroutine. The package knows nothing of clusters, of REST, or of its readers.
package eventlog
