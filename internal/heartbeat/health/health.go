// Package health tells whether a daemon does its work. It only reads what others have published and never blocks; ages are those of the monotonic clock,
// which stands still while the host is suspended.
package health

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

const (
	maxLoop      = 10 * time.Second // since a loop has turned, which it does every five seconds
	minCollector = 30 * time.Second // what is allowed at least to the collector of statistics
)

// Check is one thing that was looked at.
type Check struct {
	Name   string
	OK     bool
	Detail string
	Age    time.Duration // of what it looked at
}

// Loop is a part of the daemon that does something at least now and then: *worker.Worker.
type Loop interface {
	Turned() time.Time // when it has done so last; zero before the first time
}

// Daemon is what every daemon has to be looked at.
type Daemon struct {
	Supervisor interface{ State() supervisor.State }
	Manager    Loop // of the process manager
	Cluster    Loop // nil for a Supervisor alone
	Collector  Loop // of the Statistics
	Statistics interface{ Status() stats.Status }
	State      interface{ Failed() error } // where state is written
	Begun      time.Time
}

// Checks are loop, collector and store.
func (d *Daemon) Checks() []Check {
	now := time.Now()
	return []Check{d.Loops(), d.collector(now), d.store()}
}

// Loops tells whether the loops turn that everything else waits for.
func (d *Daemon) Loops() Check {
	now := time.Now()
	c := Check{Name: "loop", OK: true, Detail: "the loops turn"}
	if d.Supervisor.State() != supervisor.Running { // they end while processes may still take their time to stop
		c.Detail = "the daemon is ending"
		return c
	}
	look := func(what string, l Loop) {
		age := d.age(now, l)
		c.Age = max(c.Age, age)
		if age > maxLoop {
			c.OK, c.Detail = false, fmt.Sprintf("the loop of the %s has not turned for %s", what,
				age.Round(time.Second))
		}
	}
	look("process manager", d.Manager)
	if d.Cluster != nil {
		look("cluster", d.Cluster)
	}
	return c
}

// age is how long ago a loop has turned, or the daemon begun.
func (d *Daemon) age(now time.Time, l Loop) time.Duration {
	if turned := l.Turned(); !turned.IsZero() {
		return now.Sub(turned)
	}
	return now.Sub(d.Begun)
}

func (d *Daemon) collector(now time.Time) Check {
	c := Check{Name: "collector", OK: true, Detail: "statistics are off"}
	if d.Statistics == nil {
		return c
	}
	status := d.Statistics.Status()
	if !status.Host && !status.Process {
		return c
	}
	if status.Dormant {
		c.Detail = "statistics begin with their first reader"
		return c
	}
	c.Age = d.age(now, d.Collector)
	c.Detail = "statistics are collected"
	if c.Age > max(3*status.Period, minCollector) {
		c.OK, c.Detail = false, fmt.Sprintf("no sample for %s", c.Age.Round(time.Second))
	}
	return c
}

func (d *Daemon) store() Check {
	if err := d.State.Failed(); err != nil {
		return Check{Name: "store", Detail: err.Error()}
	}
	return Check{Name: "store", OK: true, Detail: "the last write was done"}
}
