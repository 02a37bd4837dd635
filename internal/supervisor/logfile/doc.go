// Package logfile writes, reads and follows log files in the same way as Supervisor. Files rotate by size to
// base.1, base.2 and so on.
//
// Each chunk passed to Writer.Write results in one write(2), is never split across two files, and causes no
// allocation. Only regular files are rotated: pipes, terminals and /dev/stdout are never renamed, truncated or
// seeked. Readers need no Writer. They work on paths and detect rotation, truncation and removal without
// polling.
//
// Start reading at writer.go. The files are:
//
//   - writer.go, shared.go, rotate.go, compress.go, access.go, disks.go, held.go: writing and rotation
//   - read.go: byte ranges for Supervisor's readLog and tail methods
//   - follow.go: streaming of new output
//   - history.go, identity.go, lines.go, join.go, reader.go, gzip.go: reading across rotated files
//   - marks.go, author.go, timestamp.go, times.go: when and by which process lines were written
//   - format.go: the "time" and "json" line formats
//   - syslog.go, forward.go, server.go: local and remote syslog
//   - errors.go: the errors for a missing file and a hanging disk
package logfile
