package clustertest

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// schedule has the jobs of a node run at their times, which are the same on all nodes.
func (n *Node) schedule() {
	for _, ch := range n.procs {
		if ch.prog.Every > 0 {
			n.nextRun(ch)
		}
	}
}

func (n *Node) nextRun(ch *child) {
	w := n.w
	run := n.run
	every := ch.prog.Every
	w.regularly(every-w.now%every+time.Duration(n.rank)*time.Millisecond, func() {
		if n.core == nil || n.run != run {
			return
		}
		if !n.frozen && !w.resting {
			n.StartLocal(ch.info.Namespec().String())
		}
		n.nextRun(ch)
	})
}

// schedules gives each program that ends by itself a schedule, in a third of the stories in which clients interfere.
func (p *plan) schedules(rnd *rand.Rand) {
	if p.alone || rnd.IntN(3) > 0 {
		return
	}
	p.cfg.Programs = slices.Clone(p.cfg.Programs)
	for i := range p.cfg.Programs {
		if prog := &p.cfg.Programs[i]; prog.Exits > 0 {
			prog.Every = prog.Exits + time.Duration(1+rnd.IntN(20))*time.Second
		}
	}
}

// leaveToUser has a third of the stories without clients leave conflicts to the user. No user makes any there, so none may be left.
func (p *plan) leaveToUser(rnd *rand.Rand) {
	if p.alone && rnd.IntN(3) == 0 {
		p.cfg.Core.Conciliation = rules.ConciliationUser
		for _, own := range p.cfg.Own {
			own.Conciliation = rules.ConciliationUser
		}
	}
}

// checkJob: no copy of a job is ended as a conflict.
func (n *Node) checkJob(o cluster.Order) {
	if o.Cause.Why == cluster.ByConflict && n.w.isJob(o.Namespec) {
		n.w.violate("%s ends a conflict of the job %s", n.id.Nick, o.Namespec)
	}
}

// checkConflict: a cluster is in CONCILIATION only for programs that are to run once.
func (n *Node) checkConflict() {
	for _, app := range n.core.View().Applications {
		for _, p := range app.Processes {
			if app.Rules.Managed && len(p.Running) > 1 && !n.w.isJob(p.Namespec) {
				return
			}
		}
	}
	n.w.violate("%s begins a conciliation without a conflict", n.id.Nick)
}

func (w *World) isJob(ns process.Namespec) bool {
	return slices.ContainsFunc(w.cfg.Programs, func(p Program) bool {
		return p.Every > 0 && p.Group == ns.Group && p.Name == ns.Process
	})
}
