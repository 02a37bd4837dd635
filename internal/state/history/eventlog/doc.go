// Package eventlog implements the persistent event log that the Horizon agent API exposes.
//
// A [Log] gives these guarantees:
//
//   - Append never waits for the disk. After AppendSync succeeds, the record survives SIGKILL and power loss.
//   - Record IDs increase and are never reused, even after a crash, after all records were pruned, or after
//     the
//     file was damaged.
//   - The log and its file are bounded by record age and count.
//   - The readable part of a damaged file is used, so the log never prevents a node from starting.
//   - Writers never wait for readers, however slow the readers are.
//
// A [File] is the storage below the event log, the agreements and the usage statistics. It imports the bbolt
// databases of earlier releases.
//
// Start with record.go and log.go. Batched writing is in writer.go, ID reservation in ids.go, and queries in
// read.go and selection.go. A Log is safe for concurrent use.
package eventlog
