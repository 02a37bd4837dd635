package child

import "time"

// A RemovedLog is a log file that was removed while the process wrote to it. The daemon has created a new one.
type RemovedLog struct {
	Path string
	At   time.Time // when the daemon noticed the removal
}

// RemovedLog returns the last such file since the logs were opened or cleared, or nil. It never waits.
func (a *Actor) RemovedLog() *RemovedLog { return a.counted.removedLog.Load() }
