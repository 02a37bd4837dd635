package leases

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/rules"
)

// stateFile is the file that stores the voters and the last fencing token, as a lease.Saved.
const stateFile = "leases.json"

// resignTime is how long a Raft leader that is shutting down waits for a successor, and for its last messages
// to be sent.
const resignTime = 300 * time.Millisecond

// Part holds the leases of this node and takes part in the Raft group that grants them. mu guards the core and
// the claims; other goroutines read the immutable view without the lock.
type Part struct {
	base.Idle
	deps   *Deps
	policy atomic.Pointer[policy]
	// awake is closed by wake when a QUORUM rule is loaded, a process claims a lease, or a lease message arrives.
	awake chan struct{}
	wake  func()
	// wakeups is signaled when the loop has work to do.
	wakeups chan struct{}
	// alarm fires when the core needs its next tick.
	alarm *fence.Alarm
	// driver and view are nil until the loop runs.
	driver     atomic.Pointer[driver]
	view       atomic.Pointer[lease.View]
	isYielding atomic.Bool

	histories *historyStore

	// running is canceled when Run returns, which closes the incoming links from other nodes.
	running context.Context
	stop    func()

	mu     sync.Mutex
	core   *lease.Core // core is nil until the loop runs.
	claims map[string]*claim
	// tentativeStops holds the stops of jobs that WithdrawStops may still undo.
	tentativeStops map[process.Namespec]tentativeStop
	// stepDone is closed during the next step of the driver. It is nil while no caller of nextStep waits.
	stepDone chan struct{}
}

// policy caches which processes need a lease under the current Supvisors rules. It is replaced when the rules
// change.
type policy struct {
	rules  *rules.Set // rules is nil if no program has a QUORUM rule.
	leased sync.Map   // leased maps a process.Namespec to whether the process needs a lease.

	// placements has an entry for each scheduled job that needs a lease.
	placements atomic.Pointer[map[process.Namespec]placement]
}

// Open implements base.Part. It must run before the process manager opens, so that no process starts without a
// lease check.
func (p *Part) Open() error {
	deps := p.deps
	c := deps.Cluster
	p.claims = map[string]*claim{}
	p.tentativeStops = map[process.Namespec]tentativeStop{}
	p.awake = make(chan struct{})
	p.wakeups = make(chan struct{}, 1)
	p.running, p.stop = context.WithCancel(context.Background())
	p.wake = sync.OnceFunc(func() { close(p.awake) })
	p.histories = openHistoryStore(deps)
	deps.AddUnsaved(p.histories.listUnsaved)
	deps.AddStored(p.histories.listStored)
	p.useRules(c.Rules.Set())
	c.Rules.BeforeApply(p.useRules)
	deps.Handle(messagesPath, base.Peer|base.Essential, http.HandlerFunc(p.receiveBatch))
	deps.Handle(linkPath, base.Peer|base.Essential, http.HandlerFunc(p.receiveLink))
	deps.OnChange(p.shareOutcome)
	deps.AddProblems(p.problems)
	deps.AddProblems(p.folderProblems)
	deps.AddMetrics(voterMetrics{part: p})
	if deps.Identity != nil {
		deps.Identity.SetVoters(func() enroll.Voters { return describeVoters(c.View(), p.Voters()) })
	}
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

func (p *Part) wakeLoop() {
	wakeup.Send(p.wakeups)
}

// Run implements base.Part. It keeps renewing leases while the daemon stops its programs.
func (p *Part) Run(ctx context.Context) {
	defer p.stop()
	if !p.awaitUse(ctx) {
		return
	}
	var err error
	p.alarm, err = fence.NewAlarm()
	if err != nil {
		p.deps.Cluster.Log.Error("this node does not participate in leases until it is restarted", "error", err)
		return
	}
	defer p.alarm.Close()
	stopSaving := p.histories.saveInBackground()
	defer stopSaving()
	p.loop(ctx)
}

// Yield implements base.Yielder. It gives up the Raft leadership but not the leases, which the new binary
// restores from their folders.
func (p *Part) Yield(context.Context) {
	if v := p.view.Load(); v != nil {
		p.isYielding.Store(true)
		p.wakeLoop()
		if v.IsLeader {
			time.Sleep(resignTime)
		}
	}
}
