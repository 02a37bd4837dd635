// Package lock implements balena's update locks as files. While an application holds its lock, the daemon does
// not stop the application for an update. Start reading at [Locks] and [Locks.Acquire].
//
// The package guarantees that:
//
//   - Locks are exclusive, and a set of locks is acquired completely or not at all.
//   - A lock that an application holds is removed only by force.
//   - A lock file left by a dead daemon does not block forever.
//   - Symbolic links below the lock directory are not followed.
//   - No call blocks on a lock, or on something that an application puts in its place, such as a pipe.
//
// All functions are safe for concurrent use. [Watch] uses inotify, so it costs nothing while no lock changes.
package lock
