package clustertest

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// sendProcessList periodically gives the core the full list of local processes, as the real driver does. The
// core uses the list to detect lost events.
func (n *Node) sendProcessList() {
	if n.core == nil || n.tick%cluster.ComparePeriod != 0 {
		return
	}
	ev := cluster.LocalProcesses{Processes: make([]cluster.ProcessInfo, 0, len(n.procs))}
	for _, ch := range n.procs {
		if !ch.isRemoved {
			ev.Processes = append(ev.Processes, ch.info)
		}
	}
	n.step(ev)
}

// filterDelta drops the state changes of the child World.unshared, so that other nodes do not receive them.
func (n *Node) filterDelta(d cluster.Delta) cluster.Delta {
	if ch := n.w.unshared; ch != nil && d.Process != nil && n.find(d.Process.Namespec()) == ch {
		return cluster.Delta{}
	}
	return d
}

// recordHealing counts a discrepancy that a core has detected and repaired. A discrepancy is a violation unless
// the scenario has dropped events on purpose.
func (w *World) recordHealing(n *Node, message string) {
	if w.unreported == nil && w.unshared == nil {
		w.violate("%s heals what was not wrong: %s", n.id.Nick, message)
	}
	w.heals++
}

// LoseEvents starts or stops a process and drops the resulting events. If core is true, the local core misses
// the events; otherwise only the other nodes miss them. LoseEvents checks that all nodes have the correct state
// within a minute, and that a node has logged the discrepancy.
func (w *World) LoseEvents(n *Node, namespec string, core bool) error {
	ch := n.find(process.ParseNamespec(namespec))
	healsBefore := w.heals
	if core {
		w.unreported = ch
	} else {
		w.unshared = ch
	}
	if ch.info.State.IsStopped() {
		n.StartLocal(namespec)
	} else {
		n.StopLocal(namespec)
	}
	w.Run(time.Minute)
	if err := w.CheckSettled(); err != nil {
		return fmt.Errorf("after the lost events of %s on %s: %w", namespec, n.id.Nick, err)
	}
	if w.heals == healsBefore {
		return fmt.Errorf("no node has noticed the lost events of %s on %s", namespec, n.id.Nick)
	}
	return nil
}
