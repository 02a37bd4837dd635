package clustertest

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// missingDependencies returns the dependencies of a child that are not satisfied in this node's view.
func (n *Node) missingDependencies(ch *child) (m dependency.Missing) {
	if len(ch.prog.DependsOn) == 0 {
		return m
	}
	v := n.core.View()
	for _, name := range ch.prog.DependsOn {
		var need process.Dependency
		need.Name, need.Exited = strings.CutSuffix(name, "(exited)")
		if v.AddMissingReplicas(&m, need) {
			continue
		}
		known := v.AddMissing(&m, need)
		for _, own := range n.procs {
			if own.isRemoved || !need.Matches(own.info.Program, own.info.Namespec()) {
				continue
			}
			known = true
			status := dependency.Status{State: own.info.State, BlockedBy: own.info.BlockedBy}
			if p := v.Process(own.info.Namespec()); own.info.State.IsStopped() && p != nil {
				status = v.DependencyStatus(p)
			}
			m.Add(own.info.Namespec().String(), need.Exited, status)
		}
		if !known {
			m.AddUnknown(need)
		}
	}
	return m
}

// waitFor records which dependencies a child waits for.
func (ch *child) waitFor(missing dependency.Missing) {
	info := &ch.info
	info.Waiting = missing.String()
	info.Awaited = missing.Names()
	info.BlockedBy = missing.BlockedBy
	info.WaitsForOthers = false
	info.WaitKind = ""
	if info.Waiting != "" {
		info.WaitsForOthers = true
		info.WaitKind = process.WaitForDependencies
	}
}

// scheduleDependencyCheck makes the waiting children recheck their dependencies shortly, if the node's view has
// changed.
func (n *Node) scheduleDependencyCheck() {
	waits := func(ch *child) bool { return ch.info.WaitsForOthers && !ch.isHeld }
	if n.isCheckScheduled || !slices.ContainsFunc(n.procs, waits) {
		return
	}
	apps := n.core.View().Applications
	if slices.Equal(apps, n.checkedView) {
		return
	}
	n.isCheckScheduled = true
	n.checkedView = apps
	run := n.run
	n.w.after(time.Millisecond, func() {
		if n.run != run {
			return
		}
		n.isCheckScheduled = false
		if n.core == nil || n.frozen {
			return
		}
		for _, ch := range n.procs {
			if waits(ch) {
				n.recheckDependencies(ch)
			}
		}
	})
}

func (n *Node) recheckDependencies(ch *child) {
	missing := n.missingDependencies(ch)
	text := missing.String()
	if text == ch.info.Waiting && missing.BlockedBy == ch.info.BlockedBy {
		return
	}
	ch.waitFor(missing)
	ch.isStartOver = ch.isStartOver || missing.BlockedBy != ""
	if text == "" {
		n.checkDependencies(ch)
	} else {
		n.w.logf(n, "%s waits for %s", ch.info.Namespec(), text)
	}
	n.setState(ch, process.Starting)
	if text == "" && n.core != nil {
		n.spawnChild(ch)
	}
}

// processStart identifies one start of a process by its node and its monotonic start time.
type processStart struct {
	placement
	at float64
}

// isStartOver reports whether start sequences have stopped waiting for the process start that at describes. The
// result depends on that particular start rather than on the current state, because a node that resumes after a
// freeze still has an outdated view.
func (w *World) isStartOver(ns process.Namespec, at cluster.ProcessAt) bool {
	return w.startsOver[processStart{placement: placement{Namespec: ns, on: at.Identifier}, at: at.Info.StartMono}]
}

// failReadyCheck fails a start that has exceeded its ready timeout. The third consecutive failure makes the
// process FATAL.
func (n *Node) failReadyCheck(ch *child) {
	n.setState(ch, process.Backoff)
	ch.tries++
	if ch.tries < 3 {
		n.afterForChild(ch, time.Duration(ch.tries)*time.Second, func() { n.launch(ch) })
		return
	}
	ch.tries = 0
	n.afterForChild(ch, 50*time.Millisecond, func() { n.setState(ch, process.Fatal) })
}

// Hang makes a process fail its alive_check, so that its node restarts it.
func (n *Node) Hang(namespec string) {
	ch := n.findConfigured(process.ParseNamespec(namespec))
	if n.core == nil || n.frozen || ch == nil || ch.info.State != process.Running {
		return
	}
	n.w.logf(n, "%s is not alive", namespec)
	n.setState(ch, process.Stopping)
	n.afterForChild(ch, ch.prog.StopDuration+time.Millisecond, func() {
		n.setState(ch, process.Stopped)
		n.launch(ch)
	})
}

// propagationTime is the time within which all nodes learn of a change if the network has no faults.
const propagationTime = time.Second

// checkDependencies checks that a process is not spawned before its dependencies are running.
func (n *Node) checkDependencies(ch *child) {
	w := n.w
	for _, p := range w.cfg.Programs {
		ns := process.Namespec{Group: p.Group, Process: p.Name}
		needed := slices.ContainsFunc(ch.prog.DependsOn, func(name string) bool {
			return process.Dependency{Name: name}.Matches(p.ProgramName, ns)
		})
		if w.isCalm && needed && !slices.ContainsFunc(w.nodes, func(m *Node) bool {
			ch := m.find(ns)
			return ch != nil && (ch.info.State == process.Running ||
				ch.lastRunningAt > 0 && w.now-ch.lastRunningAt < propagationTime)
		}) {
			w.violate("%s is spawned on %s before %s runs", ch.info.Namespec(), n.id.Nick, ns)
		}
	}
}

// checkNoEarlyTimeout checks that the cluster does not abandon a start that is still within its ready_timeout
// or is waiting for dependencies. The check applies only if the network has no faults.
func (n *Node) checkNoEarlyTimeout(s cluster.Share) {
	f := s.Delta.Forced
	if !n.w.isCalm || f == nil || f.State != process.Fatal {
		return
	}
	for _, m := range n.w.liveNodes() {
		if ch := m.find(f.Namespec); ch != nil && ch.info.State == process.Starting &&
			(ch.info.WaitsForOthers || n.w.now < ch.readyDeadline) {
			n.w.violate("%s gives %s up, which has time: %s", n.id.Nick, f.Namespec, f.Reason)
		}
	}
}
