package clustertest

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// compare has the core look at the processes of its node from time to time, as the driver does.
func (n *Node) compare() {
	if n.core == nil || n.tick%cluster.ComparePeriod != 0 {
		return
	}
	ev := cluster.LocalProcesses{Processes: make([]cluster.ProcessInfo, 0, len(n.procs))}
	for _, ch := range n.procs {
		if !ch.gone {
			ev.Processes = append(ev.Processes, ch.info)
		}
	}
	n.step(ev)
}

// garble leaves the changes of one process out of what the others hear.
func (n *Node) garble(d cluster.Delta) cluster.Delta {
	if ch := n.w.garbled; ch != nil && d.Process != nil && n.find(d.Process.Namespec()) == ch {
		return cluster.Delta{}
	}
	return d
}

// healed: where no event was lost, no comparison finds anything.
func (w *World) healed(n *Node, message string) {
	if w.lost == nil && w.garbled == nil {
		w.violate("%s heals what was not wrong: %s", n.id.Nick, message)
	}
	w.heals++
}

// LoseEvents has a process start or stop without its core hearing of it, or else the other nodes. Within a minute all know, and a log tells it.
func (w *World) LoseEvents(n *Node, namespec string, core bool) error {
	ch := n.find(process.ParseNamespec(namespec))
	kept := w.heals
	if core {
		w.lost = ch
	} else {
		w.garbled = ch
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
	if w.heals == kept {
		return fmt.Errorf("no node has noticed the lost events of %s on %s", namespec, n.id.Nick)
	}
	return nil
}
