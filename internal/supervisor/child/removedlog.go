package child

import "time"

// A RemovedLog is a log file that was removed while the process wrote to it. The daemon has created a new one.
type RemovedLog struct {
	Path string
	At   time.Time // At is when the daemon noticed the removal.
}

// RemovedLog returns the last log file that was found removed since the logs were opened or cleared, or nil. It
// does not block.
func (a *Actor) RemovedLog() *RemovedLog { return a.counters.removedLog.Load() }
