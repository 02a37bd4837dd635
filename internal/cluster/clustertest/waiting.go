package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
)

// missing is what a child has to wait for, as its node sees it.
func (n *Node) missing(ch *child) (m needs.Missing) {
	if len(ch.prog.Needs) == 0 {
		return m
	}
	v := n.core.View()
	for _, name := range ch.prog.Needs {
		need := process.Need{Name: name}
		known := v.AddMissing(&m, need)
		for _, own := range n.procs {
			if own.gone || !need.Means(own.info.Program, own.info.Namespec()) {
				continue
			}
			known = true
			status := needs.Status{State: own.info.State, Culprit: own.info.Culprit}
			if p := v.Process(own.info.Namespec()); own.info.State.IsStopped() && p != nil {
				status = p.Status()
			}
			m.Add(own.info.Namespec().String(), false, status)
		}
		if !known {
			m.AddUnknown(need)
		}
	}
	return m
}

// waitFor records which dependencies a child waits for.
func (ch *child) waitFor(missing needs.Missing) {
	info := &ch.info
	info.Waiting, info.Awaited, info.Culprit = missing.String(), missing.Names(), missing.Culprit
	info.Needy = false
	info.WaitKind = ""
	if info.Waiting != "" {
		info.Needy = true
		info.WaitKind = process.WaitForDependencies
	}
}

// lookSoon has the children that wait for others look again, since the node may have heard of them.
func (n *Node) lookSoon() {
	waits := func(ch *child) bool { return ch.info.Needy }
	if n.looks || !slices.ContainsFunc(n.procs, waits) {
		return
	}
	apps := n.core.View().Applications
	if slices.Equal(apps, n.looked) {
		return
	}
	n.looks = true
	n.looked = apps
	run := n.run
	n.w.after(time.Millisecond, func() {
		if n.run != run {
			return
		}
		n.looks = false
		if n.core == nil || n.frozen {
			return
		}
		for _, ch := range n.procs {
			if waits(ch) {
				n.look(ch)
			}
		}
	})
}

func (n *Node) look(ch *child) {
	missing := n.missing(ch)
	text := missing.String()
	if text == ch.info.Waiting && missing.Culprit == ch.info.Culprit {
		return
	}
	ch.waitFor(missing)
	ch.over = ch.over || missing.Culprit != ""
	if text == "" {
		n.checkNeeds(ch)
	} else {
		n.w.tell(n, "%s waits for %s", ch.info.Namespec(), text)
	}
	n.change(ch, process.Starting)
	if text == "" && n.core != nil {
		n.spawned(ch)
	}
}

// start is the start of a process, as its node tells of it.
type start struct {
	place
	at float64
}

// startOver reports whether another node can know that no start sequence waits any more for the start of a process. A node that goes on after a halt knows
// what was true then.
func (w *World) startOver(ns process.Namespec, at cluster.ProcessAt) bool {
	return w.over[start{place: place{Namespec: ns, on: at.Identifier}, at: at.Info.StartMono}]
}

// notReady ends a start that took too long. The third in a row is the last.
func (n *Node) notReady(ch *child) {
	n.change(ch, process.Backoff)
	ch.tries++
	if ch.tries < 3 {
		n.later(ch, time.Duration(ch.tries)*time.Second, func() { n.launch(ch) })
		return
	}
	ch.tries = 0
	n.later(ch, 50*time.Millisecond, func() { n.change(ch, process.Fatal) })
}

// Hang has a process fail its alive_check: its node restarts it.
func (n *Node) Hang(namespec string) {
	ch := n.configured(process.ParseNamespec(namespec))
	if n.core == nil || n.frozen || ch == nil || ch.info.State != process.Running {
		return
	}
	n.w.tell(n, "%s is not alive", namespec)
	n.change(ch, process.Stopping)
	n.later(ch, ch.prog.StopTakes+time.Millisecond, func() {
		n.change(ch, process.Stopped)
		n.launch(ch)
	})
}

// heardWithin is the time in which all nodes of a calm world hear of a change.
const heardWithin = time.Second

// checkNeeds: no process is spawned before those run that it needs.
func (n *Node) checkNeeds(ch *child) {
	w := n.w
	for _, p := range w.cfg.Programs {
		ns := process.Namespec{Group: p.Group, Process: p.Name}
		needed := slices.ContainsFunc(ch.prog.Needs, func(name string) bool {
			return process.Need{Name: name}.Means(p.Of, ns)
		})
		if w.calm && needed && !slices.ContainsFunc(w.nodes, func(m *Node) bool {
			ch := m.find(ns)
			return ch != nil && (ch.info.State == process.Running || ch.left > 0 && w.now-ch.left < heardWithin)
		}) {
			w.violate("%s is spawned on %s before %s runs", ch.info.Namespec(), n.id.Nick, ns)
		}
	}
}

// checkPatience: no start is given up in a calm world that still has time, be it by its ready_timeout or because it waits for others.
func (n *Node) checkPatience(s cluster.Share) {
	f := s.Delta.Forced
	if !n.w.calm || f == nil || f.State != process.Fatal {
		return
	}
	for _, m := range n.w.up() {
		if ch := m.find(f.Namespec); ch != nil && ch.info.State == process.Starting &&
			(ch.info.Needy || n.w.now < ch.due) {
			n.w.violate("%s gives %s up, which has time: %s", n.id.Nick, f.Namespec, f.Reason)
		}
	}
}
