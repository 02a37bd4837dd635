// Package leases lets a process under QUORUM run on one node at a time. Package lease decides; this one acts. Without such a rule it does nothing.
package leases

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/rules"
)

// stateFile keeps a lease.Saved.
const stateFile = "leases.json"

// resignTime is how long a leader that ends waits for its successor, and for its last messages to leave.
const resignTime = 300 * time.Millisecond

// Part has the leases of this node, and its vote.
type Part struct {
	base.Idle
	base   *base.Base
	lease  time.Duration
	policy atomic.Pointer[policy]
	awake  chan struct{} // is closed when a rule says QUORUM, or another node asks for a vote
	wake   func()
	nudged chan struct{}              // has a token when the loop has something to do
	alarm  *fence.Alarm               // of the loop
	driver atomic.Pointer[driver]     // nil until the loop runs
	view   atomic.Pointer[lease.View] // nil until the loop runs
	yields atomic.Bool

	histories *historyStore

	running context.Context // ends with Run, and the links of other nodes with it
	end     func()

	mu     sync.Mutex
	core   *lease.Core // nil until the loop runs
	claims map[string]*claim
	turned chan struct{} // see nextTurn; nil while no caller waits
}

// policy is what the rules in force say.
type policy struct {
	rules  *rules.Set // nil if none says QUORUM
	leased sync.Map   // bool by process.Namespec

	placements atomic.Pointer[map[process.Namespec]placement] // of the jobs that do not run on this node
}

// Open implements base.Part. It comes before the process manager, which must start nothing without asking.
func (p *Part) Open(b *base.Base) error {
	c := b.Cluster
	if c == nil {
		return nil
	}
	p.base, p.lease, p.claims = b, b.Config.Supvisors.OwnershipLease, map[string]*claim{}
	p.awake = make(chan struct{})
	p.nudged = make(chan struct{}, 1)
	p.running, p.end = context.WithCancel(context.Background())
	p.wake = sync.OnceFunc(func() { close(p.awake) })
	p.histories = openHistoryStore(b)
	p.useRules(c.Rules.Set())
	apply := c.Rules.Apply
	c.Rules.Apply = func(set *rules.Set) {
		p.useRules(set)
		apply(set)
	}
	b.Leases = p
	b.Service.Owners = p
	b.Handle(messagesPath, base.Peer|base.Essential, http.HandlerFunc(p.receiveList))
	b.Handle(linkPath, base.Peer|base.Essential, http.HandlerFunc(p.receiveLink))
	b.AddProblems(p.problems)
	b.AddProblems(p.folderProblems)
	b.AddMetrics(voterMetrics{part: p})
	return nil
}

func (p *Part) useRules(set *rules.Set) {
	next := &policy{}
	if set.HasQuorum() {
		next.rules = set
		p.wake()
	}
	p.policy.Store(next)
}

// Ownership implements child.Leases.
func (p *Part) Ownership(ns process.Namespec) (o process.Ownership) {
	policy := p.policy.Load()
	if policy.rules == nil {
		return o
	}
	leased, known := policy.leased.Load(ns)
	if !known {
		leased = policy.rules.Program(ns.Group, ns.Process).Partition == rules.Quorum
		policy.leased.Store(ns, leased)
	}
	if !leased.(bool) {
		return o
	}
	if placements := policy.placements.Load(); placements != nil {
		at := (*placements)[ns]
		o.RunsOn = at.runsOn
		o.Unplaced = at.isUnplaced
	}
	h := p.histories.get()[ns.String()]
	o.Leased = true
	o.Job = process.ClusterJob{
		LastDue: h.LastDue(time.Now().Unix()),
		Stopped: h.Schedule.Stopped,
		Request: h.Schedule.Clock,
	}
	return o
}

func (p *Part) nudge() {
	select {
	case p.nudged <- struct{}{}:
	default:
	}
}

// Run implements base.Part. It goes on while the daemon stops its programs.
func (p *Part) Run(ctx context.Context) {
	if p.base == nil {
		return
	}
	defer p.end()
	select {
	case <-p.awake:
		var err error
		p.alarm, err = fence.NewAlarm()
		if err != nil {
			p.base.Cluster.Log.Error("this node takes no part in leases until it is restarted", "error", err)
			return
		}
		defer p.alarm.Close()
		stopSaving := p.histories.saveInBackground()
		defer stopSaving()
		p.loop(ctx)
	case <-ctx.Done():
	}
}

// Yield implements base.Yielder. The next image finds the leases in their folders.
func (p *Part) Yield(context.Context) {
	if v := p.view.Load(); v != nil {
		p.yields.Store(true)
		p.nudge()
		if v.Leads {
			time.Sleep(resignTime)
		}
	}
}
