package child

import (
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/process"
)

// Counts holds the statistics of an Actor. They survive an in-place upgrade, but are not stored on disk.
type Counts struct {
	// Starts counts the attempts to spawn a child.
	Starts uint64 `json:"Starts"`
	// Ups counts the starts that reached RUNNING.
	Ups uint64 `json:"Ups,omitempty"`
	// Restarts counts the starts that the daemon has decided on by itself; see process.Restarts.
	Restarts uint64 `json:"Restarts"`
	// Hung counts the restarts caused by a failed alive_check or watchdog.
	Hung uint64 `json:"Hung"`
	// Silent reports whether the last alive_check failed.
	Silent bool `json:"Silent"`
	// Logs is indexed by Stream. The entry for Stdin is empty, and so is the entry for a redirected Stderr.
	Logs [3]Traffic `json:"Logs"`
}

// Traffic holds the statistics of one stream's log.
type Traffic struct {
	// Bytes counts the bytes passed to the log, including those that could not be written.
	Bytes uint64 `json:"Bytes"`
	// Rotations counts the rotations of the log file.
	Rotations uint64 `json:"Rotations"`
	// Failures counts failed writes: their bytes are lost, or the file could not be rotated.
	Failures uint64 `json:"Failures"`
	// Lost is the error of the last write, or "" if that write succeeded.
	Lost string `json:"Lost,omitempty"`
	// Unrotated is the error of the last rotation, or "" if a new file has begun since. An upgrade in place drops it.
	Unrotated string `json:"-"`
}

// counters holds the live values behind Counts. The actor and its log writers update them, and any goroutine
// may read them.
type counters struct {
	starts, ups, restarts, hung atomic.Uint64
	silent                      atomic.Bool
	logs                        [3]traffic
	removedLog                  atomic.Pointer[RemovedLog]
	// checks holds the latest alive_check results, or nil. A published slice is never modified.
	checks atomic.Pointer[[]CheckResult]
	// awaitedFailure holds the result of AwaitedCheckFailure.
	awaitedFailure atomic.Pointer[error]
}

type traffic struct {
	bytes, rotations, failures atomic.Uint64
	// lost points to the error text of the last write. It is nil if that write succeeded.
	lost atomic.Pointer[string]
	// unrotated points to the error text of a failed rotation. It is nil if a new file has begun since.
	unrotated atomic.Pointer[string]
}

func (t *traffic) setRotationError(err error) {
	if err == nil {
		t.unrotated.Store(nil)
		return
	}
	t.unrotated.Store(new(redactError(err).Error()))
}

// Counts returns the current statistics. It does not block.
func (a *Actor) Counts() Counts {
	c := Counts{
		Starts:   a.counters.starts.Load(),
		Ups:      a.counters.ups.Load(),
		Restarts: a.counters.restarts.Load(),
		Hung:     a.counters.hung.Load(),
		Silent:   a.counters.silent.Load(),
	}
	for stream := range c.Logs {
		t := &a.counters.logs[stream]
		c.Logs[stream] = Traffic{Bytes: t.bytes.Load(), Rotations: t.rotations.Load(), Failures: t.failures.Load()}
		if lost := t.lost.Load(); lost != nil {
			c.Logs[stream].Lost = *lost
		}
		if unrotated := t.unrotated.Load(); unrotated != nil {
			c.Logs[stream].Unrotated = *unrotated
		}
	}
	return c
}

// restore sets the counters to the values from before an in-place upgrade.
func (c *counters) restore(before Counts) {
	c.starts.Store(before.Starts)
	c.ups.Store(before.Ups)
	c.restarts.Store(before.Restarts)
	c.hung.Store(before.Hung)
	c.silent.Store(before.Silent)
	for stream, t := range before.Logs {
		c.logs[stream].bytes.Store(t.Bytes)
		c.logs[stream].rotations.Store(t.Rotations)
		c.logs[stream].failures.Store(t.Failures)
	}
}

// countSpawn counts a spawn attempt, and also a restart if no user requested the start.
func (c *counters) countSpawn(s process.Spawn) {
	c.starts.Add(1)
	if !s.Asked {
		c.restarts.Add(1)
	}
}
