package leases

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

func now() lease.Time { return lease.Time{Mono: fence.Now(), Unix: time.Now().Unix()} }

// driver feeds events to the lease core and carries out its effects. Its mutable fields are used only within
// step, under Part.mu. Each goroutine that has an event calls step itself, which avoids waking another
// goroutine.
type driver struct {
	*Part
	folders         folders
	senders         senders
	saved           lease.Saved
	synced          lease.VoterSet   // synced is the set of voters that was last written to disk.
	saves           chan lease.Saved // saves holds the latest state that is not yet on disk.
	isStopped       bool             // isStopped makes step do nothing.
	voters          []string
	votersCheckedAt time.Duration // votersCheckedAt is when followVoters last ran.
	lacksMajority   bool          // lacksMajority is true after the loss of the majority was logged.
	jobs            jobs
	partition       partition
	inquiry         *setInquiry // inquiry is nil while this node is cut off.
	localZone       schedule.HostZone
}

func (p *Part) loop(ctx context.Context) {
	deps := p.deps
	d := &driver{
		Part:      p,
		folders:   openFolders(deps),
		senders:   senders{Part: p, queues: map[string]chan lease.Message{}},
		jobs:      jobs{seen: map[process.Namespec]bool{}},
		saves:     make(chan lease.Saved, 1),
		localZone: describeZone(time.Local.String()),
	}
	d.saved = p.loadSaved()
	saved := make(chan struct{})
	d.step(func() { d.startCore(d.restoreLeases()) })
	go func() {
		defer close(saved)
		d.writeSaves()
	}()
	p.driver.Store(d)
	go func() {
		for p.alarm.Wait() {
			d.step(func() { d.core.Tick(now()) })
		}
	}()
	views := deps.Cluster.Watch(1)
	defer views.Close()
	var programs, applications int
	for ctx.Err() == nil {
		select {
		case <-p.wakeups:
		case view := <-views.C:
			// clearRemovedOutcomes must see that an app is gone, even if it is deployed again before the next tick.
			hasSameCounts := len(view.Programs) == programs && len(view.Applications) == applications
			if hasSameCounts && !p.policy.Load().hasMovedJob(view) {
				continue
			}
			programs, applications = len(view.Programs), len(view.Applications)
		case <-ctx.Done():
		}
		d.step(func() {})
	}
	d.step(func() {}) // A final step gives up the leases that were released last.
	d.mu.Lock()
	d.isStopped = true
	d.mu.Unlock()
	d.senders.close()
	close(d.saves)
	_ = statedir.AwaitDisk(deps.State, func() { <-saved }) // The state folder itself reports an unresponsive disk.
	d.folders.close()
}

// startCore creates a new lease core that starts out holding the given leases.
func (d *driver) startCore(held map[string]lease.Held) {
	c := d.deps.Cluster
	options := d.deps.Config.Supvisors
	cfg := lease.Config{
		Self:      c.Nick(),
		Lease:     options.LeaseDuration(),
		IsDefault: options.LeaseDuration() == config.DefaultLease,
		Random:    rand.Uint64,
	}
	for _, i := range c.Options.Instances {
		if !c.Options.Discovery {
			cfg.All = append(cfg.All, i.Nick)
		}
	}
	d.core = lease.New(cfg, d.saved, held, now())
	d.voters = nil
	d.core.Synced(d.synced)
	d.followVoters()
	d.followMembers()
}

// step applies an event to the lease core and carries out the effects. After a panic, for example in Raft, the
// node continues with a new core, as a new Raft member with the same leases.
func (d *driver) step(event func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isStopped {
		return
	}
	defer func() {
		if fault := recover(); fault != nil {
			d.deps.Cluster.Log.Error("panic, please report it", "in", "leases", "panic", fmt.Sprint(fault), "stack",
				string(debug.Stack()))
			held := map[string]lease.Held{}
			for name, c := range d.claims {
				if c.folder != "" {
					held[name] = c.held
				}
			}
			d.startCore(held)
			d.alarm.Set(fence.Now() + lease.TickPeriod(d.duration()))
		}
	}()
	d.followPartition()
	d.followSets()
	event()
	if d.isYielding.Load() || d.deps.supervisor.State() != supervisor.Running {
		d.core.Resign()
	}
	if fence.Now()-d.votersCheckedAt >= lease.TickPeriod(d.duration()) {
		d.followVoters()
		d.followMembers()
		d.senders.dropForgotten(d.deps.Cluster.View())
	}
	d.syncClaims()
	e := d.core.Effects(now())
	d.alarm.Set(e.Wake)
	if e.Save != nil {
		select {
		case <-d.saves:
		default:
		}
		d.saved = *e.Save
		d.saves <- d.saved
	}
	d.senders.send(e.Send)
	v := d.core.View()
	d.view.Store(v)
	d.updateClaims(v)
	d.updateJobs(v)
	d.logMajority()
}

func (d *driver) logMajority() {
	reason := d.NoMajority()
	if (reason != "") == d.lacksMajority {
		return
	}
	d.lacksMajority = !d.lacksMajority
	text := cmp.Or(reason, "there is a majority of the voters again")
	d.deps.EmitMajority(reason)
	d.deps.Cluster.Log.Warn(text)
	d.deps.History.Add(history.Record{Kind: history.Daemon, Name: d.deps.Cluster.Nick(), Text: text})
}
