// Package lines stores records in append-only files, one record per line. The history, the event log, the
// agreements, the crash reports and the usage statistics are built on it.
//
// A [File] gives these guarantees:
//
//   - After Append succeeds, the lines survive the exit of the process. After Sync, they also survive a host
//     crash.
//   - An incomplete last line is overwritten by the next write.
//   - Reading starts at the newest line and never loads the whole file into memory.
//   - While writes fail, the newest lines stay in memory.
//
// A [Background] keeps callers from blocking forever on a hung disk. [Seal] adds a checksum to a line, and
// [Entry] uses such lines as a key-value store.
package lines
