// Package lines keeps records in files, one on a line. The history, the event log, the agreements, the crash reports and the usage of programs stand on it.
//
// Guarantees of a [File]: what Append returned for survives the end of the process, and after Sync also a crash of the host; a line that was not written to
// its end is written over; a file is read from its newest line on, and never held in memory as a whole; while the disk takes nothing, the newest lines stay
// in memory.
//
// A [Background] keeps callers from waiting without an end for a disk that stands.
package lines
