package child

import (
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/process"
)

// Counts is what an Actor has counted since it was made. Nothing of it outlives the actor.
type Counts struct {
	Starts uint64 `json:"Starts"`        // attempts to spawn a child
	Ups    uint64 `json:"Ups,omitempty"` // starts that have made it RUNNING
	// Restarts counts the starts that the daemon has decided on by itself; see process.Restarts.
	Restarts uint64 `json:"Restarts"`
	Hung     uint64 `json:"Hung"`   // restarts because the process was not alive
	Silent   bool   `json:"Silent"` // the last alive check was not answered as it should be
	// Logs is indexed by Stream. It has nothing for Stdin, nor for Stderr if that is redirected to Stdout.
	Logs [3]Traffic `json:"Logs"`
}

// Traffic is what became of one stream on its way to its log.
type Traffic struct {
	Bytes     uint64 `json:"Bytes"`     // written to its log, lost ones included
	Rotations uint64 `json:"Rotations"` // of the log file
	// Failures counts failed writes: their bytes are lost, or the file could not be rotated.
	Failures uint64 `json:"Failures"`
	Lost     string `json:"Lost,omitempty"` // why the last write went wrong; "" when it did not
}

// counters are the Counts as they grow. Only the actor and what writes its logs add to them, and everybody may read.
type counters struct {
	starts, ups, restarts, hung atomic.Uint64
	silent                      atomic.Bool
	logs                        [3]traffic
	removedLog                  atomic.Pointer[RemovedLog]
	checks                      atomic.Pointer[[]CheckResult] // nil without an alive_check; a list is replaced, never changed
}

type traffic struct {
	bytes, rotations, failures atomic.Uint64
	lost                       atomic.Pointer[string] // nil for nothing
}

// Counts returns what was counted so far. It never waits.
func (a *Actor) Counts() Counts {
	c := Counts{
		Starts:   a.counted.starts.Load(),
		Ups:      a.counted.ups.Load(),
		Restarts: a.counted.restarts.Load(),
		Hung:     a.counted.hung.Load(),
		Silent:   a.counted.silent.Load(),
	}
	for stream := range c.Logs {
		t := &a.counted.logs[stream]
		c.Logs[stream] = Traffic{Bytes: t.bytes.Load(), Rotations: t.rotations.Load(), Failures: t.failures.Load()}
		if lost := t.lost.Load(); lost != nil {
			c.Logs[stream].Lost = *lost
		}
	}
	return c
}

// resume goes on with what another image of the daemon has counted.
func (c *counters) resume(before Counts) {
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

// spawning counts an attempt to spawn.
func (c *counters) spawning(s process.Spawn) {
	c.starts.Add(1)
	if !s.Asked {
		c.restarts.Add(1)
	}
}
