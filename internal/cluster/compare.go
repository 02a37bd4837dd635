package cluster

import (
	"fmt"
	"hash/fnv"
	"iter"
	"strconv"

	"github.com/supvisors/supvisors/internal/process"
)

// Events are what the cluster knows of processes by. If one were lost, by a fault that nobody knows, a process would be shown in a wrong state for good.
// So the facts are compared from time to time: those of this node with its process manager, and those of the others by a sum that comes with their ticks.

// ComparePeriod is how many ticks lie between two comparisons.
const ComparePeriod = 4

// localProcesses takes over what differs. It may be on its way as an event, so that only a difference that is the same the next time is a fault.
func (c *Core) localProcesses(ev LocalProcesses) {
	doubts := map[process.Namespec]string{}
	seen := make(map[process.Namespec]bool, len(ev.Processes))
	wrong := func(ns process.Namespec, known, now *ProcessInfo) bool {
		if ev.First {
			return true
		}
		text := difference(known, now)
		if c.doubts[ns] != text {
			doubts[ns] = text
			return false
		}
		c.log(Error, "process %s of this instance was %s", ns, text)
		return true
	}
	for i := range ev.Processes {
		info := &ev.Processes[i]
		ns := info.Namespec()
		seen[ns] = true
		known := c.known(c.self, ns)
		if known != nil && (same(known, info) || known.NowMono > info.NowMono) {
			continue
		}
		if wrong(ns, known, info) {
			c.localProcess(*info)
		}
	}
	for _, ns := range c.unseen(c.self, seen) {
		if wrong(ns, c.known(c.self, ns), nil) {
			c.localRemoved(ns)
		}
	}
	c.doubts = doubts
}

// known is what a node has told of a process, nil for nothing.
func (c *Core) known(n *node, ns process.Namespec) *ProcessInfo {
	if p := c.find(ns); p != nil {
		return p.infos[n]
	}
	return nil
}

// unseen returns the processes that a node has told of, except those that were seen.
func (c *Core) unseen(n *node, seen map[process.Namespec]bool) (list []process.Namespec) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.infos[n] != nil && !seen[p.ns] {
				list = append(list, p.ns)
			}
		}
	}
	return list
}

// same reports whether two facts about a process agree in what others act on.
func same(a, b *ProcessInfo) bool {
	return a.State == b.State && a.PID == b.PID && a.Disabled == b.Disabled
}

// difference tells what was known of a process, and what is true.
func difference(known, now *ProcessInfo) string {
	text := func(p *ProcessInfo) string {
		if p == nil {
			return "unknown"
		}
		return fmt.Sprintf("%s with pid %d, disabled %t", p.State, p.PID, p.Disabled)
	}
	return text(known) + " for the cluster, and is " + text(now)
}

// sum is a number that two equal facts have in common. All releases must come to the same.
func (p *ProcessInfo) sum() uint64 {
	text := make([]byte, 0, 128)
	text = append(append(append(text, p.Group...), ':'), p.Name...)
	text = strconv.AppendInt(append(text, ' '), int64(p.State), 10)
	text = strconv.AppendInt(append(text, ' '), int64(p.PID), 10)
	text = strconv.AppendBool(append(text, ' '), p.Disabled)
	h := fnv.New64a()
	h.Write(text)
	return h.Sum64()
}

// told is the sum that comes with a tick. It is never 0, which stands for a node that tells none.
func (n *node) told() uint64 { return max(n.sum, 1) }

// compareSum asks for the whole Report of a node if this one shows other processes than the node has.
func (c *Core) compareSum(n *node, sum uint64) {
	if sum != 0 && sum != n.told() {
		n.doubted = true
		c.emit(Resync{Identifier: n.id.Identifier})
	}
}

// tellDoubts logs what the whole Report of a node puts right.
func (c *Core) tellDoubts(n *node, infos []ProcessInfo) {
	if !n.doubted {
		return
	}
	n.doubted = false
	seen := make(map[process.Namespec]bool, len(infos))
	for i := range infos {
		info := &infos[i]
		ns := info.Namespec()
		seen[ns] = true
		if known := c.known(n, ns); known == nil || !same(known, info) {
			c.log(Error, "process %s of %s was %s", ns, n, difference(known, info))
		}
	}
	for _, ns := range c.unseen(n, seen) {
		c.log(Error, "process %s of %s was %s", ns, n, difference(c.known(n, ns), nil))
	}
}

// Different walks through two sorted lists and yields what is not the same in both: the old one, nil when there was none, and the
// new one, nil when it is gone.
func Different[T any](before, after []*T, compare func(a, b *T) int) iter.Seq2[*T, *T] {
	return func(yield func(*T, *T) bool) {
		for len(before) > 0 || len(after) > 0 {
			order := 0
			switch {
			case len(before) == 0:
				order = 1
			case len(after) == 0:
				order = -1
			case before[0] != after[0]: // nearly all are shared
				order = compare(before[0], after[0])
			}
			var was, is *T
			if order <= 0 {
				was = before[0]
				before = before[1:]
			}
			if order >= 0 {
				is = after[0]
				after = after[1:]
			}
			if was != is && !yield(was, is) {
				return
			}
		}
	}
}
