// Package history records what happened on a node, why it happened, and which user caused it.
//
// A [Log] gives these guarantees:
//
//   - Add never waits for the disk.
//   - A record that a client has seen survives any exit of the daemon. Each record is written within a second.
//   - Record IDs increase by one, also across restarts.
//   - The total size of the files is bounded. Process changes get one half and all other records get the other
//     half, so that a flapping program cannot evict user actions.
//   - That bound also holds during a burst. The files keep the newest records, and followers (see [Query]) get
//     the older ones from memory.
//   - Unreadable lines are skipped. If there is no disk or writes fail, the newest records stay in memory, so
//     the
//     log never prevents the daemon from working.
//
// Start with record.go and log.go. Queries are in select.go, storage is in files.go, and refusals.go limits the
// number of records that refused requests cause.
package history
