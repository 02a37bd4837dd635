// Package heartbeat tracks the long-running components of the daemon, called workers. It records the status of
// each worker and the last time that its loop made progress. Start reading at [Registry] and [Worker].
//
// Recording or reading a heartbeat is one atomic operation that never allocates or blocks. The registry keeps
// the last 1,000 status changes in order, and ignores late updates that would revert a status. All methods are
// safe for concurrent use. The methods of a nil Registry or Worker do nothing, so tests and tools can omit
// them.
//
// The package only observes workers, except that [Worker.Supervise] restarts a worker after a panic.
// [Operations] tracks client operations that must finish before the daemon exits.
package heartbeat
