package clustertest

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// scheduleJobs schedules the periodic jobs of a node. All nodes run a job at the same times.
func (n *Node) scheduleJobs() {
	for _, ch := range n.procs {
		if ch.prog.Every > 0 {
			n.scheduleNextRun(ch)
		}
	}
}

func (n *Node) scheduleNextRun(ch *child) {
	w := n.w
	run := n.run
	every := ch.prog.Every
	w.afterTick(every-w.now%every+time.Duration(n.index)*time.Millisecond, func() {
		if n.core == nil || n.run != run {
			return
		}
		if !n.frozen && !w.jobsPaused {
			n.StartLocal(ch.info.Namespec().String())
		}
		n.scheduleNextRun(ch)
	})
}

// addSchedules turns each program that exits by itself into a periodic job, in a third of the scenarios with
// clients.
func (p *plan) addSchedules(rnd *rand.Rand) {
	if p.hasNoClients || rnd.IntN(3) > 0 {
		return
	}
	p.cfg.Programs = slices.Clone(p.cfg.Programs)
	for i := range p.cfg.Programs {
		if prog := &p.cfg.Programs[i]; prog.ExitsAfter > 0 {
			prog.Every = prog.ExitsAfter + time.Duration(1+rnd.IntN(20))*time.Second
		}
	}
}

// useManualConciliation selects the conciliation strategy USER in a third of the scenarios without clients. No
// user creates a conflict in those scenarios, so the cluster must not leave any conflict behind.
func (p *plan) useManualConciliation(rnd *rand.Rand) {
	if p.hasNoClients && rnd.IntN(3) == 0 {
		p.cfg.Core.Conciliation = rules.ConciliationUser
		for _, own := range p.cfg.Overrides {
			own.Conciliation = rules.ConciliationUser
		}
	}
}

// checkJob checks that the cluster never stops a run of a periodic job to resolve a conflict.
func (n *Node) checkJob(o cluster.Order) {
	if o.Cause.Kind == cluster.ByConflict && n.w.isJob(o.Namespec) {
		n.w.violate("%s ends a conflict of the job %s", n.id.Nick, o.Namespec)
	}
}

// checkConflict checks that the cluster enters CONCILIATION only if a managed process, other than a periodic
// job, runs on several nodes.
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
