package leases

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

func now() lease.Time { return lease.Time{Mono: fence.Now(), Unix: time.Now().Unix()} }

// driver is what only turns use. The goroutine that has an event takes the turn, so that no other is woken.
type driver struct {
	*Part
	folders folders
	senders senders
	saved   lease.Saved
	synced  lease.VoterSet   // the voters that were last written to disk
	saves   chan lease.Saved // has the latest that is not on the disk
	ended   bool             // no turn is taken any more
	voters  []string
	checked time.Duration // when voters were last compared
	lacking bool          // the log has said that there is no majority
	jobs    jobs
}

func (p *Part) loop(ctx context.Context) {
	b := p.base
	d := &driver{
		Part:    p,
		folders: openFolders(b),
		senders: senders{Part: p, queues: map[string]chan lease.Message{}},
		saves:   make(chan lease.Saved, 1),
	}
	d.saved = p.loadSaved()
	saved := make(chan struct{})
	d.turn(func() { d.begin(d.resume()) })
	go func() {
		defer close(saved)
		d.writeSaves()
	}()
	p.driver.Store(d)
	go func() {
		for p.alarm.Wait() {
			d.turn(func() { d.core.Tick(now()) })
		}
	}()
	for ctx.Err() == nil {
		select {
		case <-p.nudged:
		case <-ctx.Done():
		}
		d.turn(func() {})
	}
	d.turn(func() {}) // it gives the last leases back
	d.mu.Lock()
	d.ended = true
	d.mu.Unlock()
	d.senders.close()
	close(d.saves)
	_ = b.InTime(func() { <-saved }) // the state folder reports a disk that does not answer
	d.folders.close()
}

// begin makes a core that has these leases.
func (d *driver) begin(held map[string]lease.Held) {
	c := d.base.Cluster
	cfg := lease.Config{Self: c.Nick(), Lease: d.lease, Random: rand.Uint64}
	for _, i := range c.Options.Instances {
		if !c.Options.Discovery {
			cfg.All = append(cfg.All, i.Nick)
		}
	}
	d.core = lease.New(cfg, d.saved, held, now())
	d.voters = nil
	d.core.Synced(d.synced)
	d.followVoters()
}

// turn gives the core an event and carries out what follows. After a fault in raft, the node goes on as a new member with the same leases.
func (d *driver) turn(event func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.ended {
		return
	}
	defer func() {
		if fault := recover(); fault != nil {
			d.base.Cluster.Log.Error("panic, please report it", "in", "leases", "panic", fmt.Sprint(fault), "stack",
				string(debug.Stack()))
			held := map[string]lease.Held{}
			for name, c := range d.claims {
				if c.folder != "" {
					held[name] = c.held
				}
			}
			d.begin(held)
			d.alarm.Set(fence.Now() + lease.TickPeriod(d.lease))
		}
	}()
	event()
	if d.yields.Load() || d.base.Supervisor.State() != supervisor.Running {
		d.core.Resign()
	}
	if fence.Now()-d.checked >= lease.TickPeriod(d.lease) {
		d.followVoters()
	}
	d.ask()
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
	d.tend(v)
	d.tendJobs(v)
	d.logMajority()
}

func (d *driver) logMajority() {
	lacks := d.NoMajority()
	if (lacks != "") == d.lacking {
		return
	}
	d.lacking = !d.lacking
	text := cmp.Or(lacks, "there is a majority of the voters again")
	d.base.TellMajority(lacks)
	d.base.Cluster.Log.Warn(text)
	d.base.History.Add(history.Record{Kind: history.Daemon, Name: d.base.NodeName(), Text: text})
}
