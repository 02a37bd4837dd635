package problems

import (
	"context"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

const (
	// probeTimeout limits a connection test.
	probeTimeout = 3 * time.Second
	// probeWait is how long a round waits for a connection test, unless it is thorough. A host that is switched off
	// must not slow down every command.
	probeWait = 250 * time.Millisecond
)

// A prober finds out why nodes are absent.
type prober struct {
	ctx   context.Context
	check func(ctx context.Context, identifier string) error

	mu sync.Mutex
	// probes is keyed by identifier.
	probes map[string]*probe
}

// A probe tests the connection to one node during one outage of that node.
type probe struct {
	// flight yields a pointer to the result of the test, which is nil before the first result.
	flight[*error]
	// heardAt is when the node's last tick arrived. This time identifies the outage.
	heardAt time.Time
}

// probeAbsent returns the result of a connection test for each node that is not running, by identifier.
func (p *prober) probeAbsent(ctx context.Context, v *cluster.View, d depth) map[string]error {
	age, wait := scanInterval, probeWait
	switch d {
	case current:
		age = roundInterval
	case thorough:
		age, wait = 0, d.checkTimeout()
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	results := map[string]error{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for identifier, test := range p.update(v) {
		all.Go(func() {
			err := context.DeadlineExceeded
			if result, _ := test.get(ctx, age, wait); result != nil {
				err = *result
			}
			mu.Lock()
			defer mu.Unlock()
			results[identifier] = err
		})
	}
	all.Wait()
	return results
}

// update returns the probes of the absent nodes, and forgets all others.
func (p *prober) update(v *cluster.View) map[string]*probe {
	p.mu.Lock()
	defer p.mu.Unlock()
	probes := map[string]*probe{}
	for _, i := range v.Instances {
		isExcused := !i.Availability.IsMember() || i.DownReason.IsPlanned()
		if i == v.Self || i.State == cluster.InstanceRunning || isExcused {
			continue
		}
		test := p.probes[i.Identifier]
		// Only the merger calls update regularly, so a node that has just become the merger may still have the
		// result of an earlier outage.
		if test == nil || !test.heardAt.Equal(i.TickAt) {
			test = &probe{heardAt: i.TickAt}
			test.run = func() *error {
				ctx, cancel := transit.WithTimeout(p.ctx, probeTimeout)
				defer cancel()
				return new(p.check(ctx, i.Identifier))
			}
		}
		probes[i.Identifier] = test
	}
	p.probes = probes
	return probes
}
