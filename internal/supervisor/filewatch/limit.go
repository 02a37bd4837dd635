package filewatch

import (
	"errors"
	"syscall"
)

// A Limit is the name of a sysctl that limits inotify for each user.
type Limit string

// The kernel reports the first limit as EMFILE, and the second one as ENOSPC.
const (
	InstanceLimit Limit = "fs.inotify.max_user_instances"
	WatchLimit    Limit = "fs.inotify.max_user_watches"
)

// findLimit returns the limit that has made a call of inotify fail with err, or "".
func findLimit(err error) Limit {
	switch {
	case errors.Is(err, syscall.EMFILE):
		return InstanceLimit
	case errors.Is(err, syscall.ENOSPC):
		return WatchLimit
	}
	return ""
}

// ReachedLimit returns the limit that keeps the task from noticing changes, or "". It does not block.
func (t *Task) ReachedLimit() Limit {
	limit, _ := t.reachedLimit.Load().(Limit)
	return limit
}
