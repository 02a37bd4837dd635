package health

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

const (
	// maxLoopAge is the longest healthy gap between two heartbeats. The loops send a heartbeat every five
	// seconds.
	maxLoopAge = 10 * time.Second
	// minCollectorTimeout is the lower bound of the heartbeat timeout for the statistics collector.
	minCollectorTimeout = 30 * time.Second
)

// Check is the result of one health check.
type Check struct {
	Name   string
	OK     bool
	Detail string
	Age    time.Duration // Age is the time since the last heartbeat of the checked component.
}

// Loop is a component of the daemon that sends periodic heartbeats. *heartbeat.Worker implements it.
type Loop interface {
	// LastBeat returns the time of the last heartbeat, or zero if there was none.
	LastBeat() time.Time
}

// Daemon holds the components that the health checks inspect.
type Daemon struct {
	Supervisor interface{ State() supervisor.State }
	Manager    Loop // Manager is the loop of the process manager.
	Cluster    Loop // Cluster is nil for a standalone daemon.
	Collector  Loop // Collector is the loop that collects statistics.
	Statistics interface{ Status() stats.Status }
	State      interface{ Failed() error } // State reports failed writes to the state directory.
	StartedAt  time.Time
}

// Checks runs the health checks named "loop", "collector" and "store".
func (d *Daemon) Checks() []Check {
	now := time.Now()
	return []Check{d.CheckLoops(), d.collector(now), d.store()}
}

// CheckLoops checks that the loops of the process manager and the cluster have sent a recent heartbeat.
func (d *Daemon) CheckLoops() Check {
	now := time.Now()
	c := Check{Name: "loop", OK: true, Detail: "the event loops are running"}
	// During shutdown, the loops exit while processes may still be stopping.
	if d.Supervisor.State() != supervisor.Running {
		c.Detail = "the daemon is shutting down"
		return c
	}
	checkLoop := func(name string, l Loop) {
		age := d.age(now, l)
		c.Age = max(c.Age, age)
		if age > maxLoopAge {
			c.OK, c.Detail = false, fmt.Sprintf("the event loop of the %s has been blocked for %s", name,
				age.Round(time.Second))
		}
	}
	checkLoop("process manager", d.Manager)
	if d.Cluster != nil {
		checkLoop("cluster", d.Cluster)
	}
	return c
}

// age returns the time since the loop's last heartbeat, or since the daemon started if there was none.
func (d *Daemon) age(now time.Time, l Loop) time.Duration {
	if lastBeat := l.LastBeat(); !lastBeat.IsZero() {
		return now.Sub(lastBeat)
	}
	return now.Sub(d.StartedAt)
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
		c.Detail = "statistics are collected from the first request on"
		return c
	}
	c.Age = d.age(now, d.Collector)
	c.Detail = "statistics are collected"
	if c.Age > max(3*status.Period, minCollectorTimeout) {
		c.OK, c.Detail = false, fmt.Sprintf("no sample for %s", c.Age.Round(time.Second))
	}
	return c
}

func (d *Daemon) store() Check {
	if err := d.State.Failed(); err != nil {
		return Check{Name: "store", Detail: err.Error()}
	}
	return Check{Name: "store", OK: true, Detail: "the last write succeeded"}
}
