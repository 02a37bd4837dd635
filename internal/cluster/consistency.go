package cluster

import (
	"fmt"
	"hash/fnv"
	"iter"
	"strconv"

	"github.com/supvisors/supvisors/internal/process"
)

// The Core learns about processes only through events. If a bug dropped an event, a process would show the
// wrong state forever. As a safety net, each node periodically compares its own process list with its process
// manager, and verifies its copy of each peer's list against a checksum in that peer's ticks.

// ComparePeriod is the number of ticks between two consistency checks of the process lists.
const ComparePeriod = 4

// reconcileLocalProcesses corrects the local process list from a snapshot of the process manager. A difference
// may just be an event that is still in flight, so it is corrected and logged only if the next snapshot shows
// the same difference. The first snapshot is applied at once.
func (c *Core) reconcileLocalProcesses(ev LocalProcesses) {
	mismatches := map[process.Namespec]string{}
	seen := make(map[process.Namespec]bool, len(ev.Processes))
	shouldCorrect := func(ns process.Namespec, known, now *ProcessInfo) bool {
		if ev.First {
			return true
		}
		text := describeMismatch(known, now)
		if c.mismatches[ns] != text {
			mismatches[ns] = text
			return false
		}
		c.log(Error, "process %s of this instance was %s", ns, text)
		return true
	}
	for i := range ev.Processes {
		info := &ev.Processes[i]
		ns := info.Namespec()
		seen[ns] = true
		known := c.reportedInfo(c.self, ns)
		if known != nil && (sameStatus(known, info) || known.NowMono > info.NowMono) {
			continue
		}
		if shouldCorrect(ns, known, info) {
			c.handleLocalProcess(*info)
		}
	}
	for _, ns := range c.unlistedProcesses(c.self, seen) {
		if shouldCorrect(ns, c.reportedInfo(c.self, ns), nil) {
			c.handleLocalRemoved(ns)
		}
	}
	c.mismatches = mismatches
}

// reportedInfo returns the last status that a node reported for a process, or nil if there is none.
func (c *Core) reportedInfo(n *node, ns process.Namespec) *ProcessInfo {
	if p := c.find(ns); p != nil {
		return p.infos[n]
	}
	return nil
}

// unlistedProcesses returns the processes that a node has reported earlier and that are not in the set seen.
func (c *Core) unlistedProcesses(n *node, seen map[process.Namespec]bool) (list []process.Namespec) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.infos[n] != nil && !seen[p.ns] {
				list = append(list, p.ns)
			}
		}
	}
	return list
}

// sameStatus reports whether two infos agree in the fields that other nodes act on.
func sameStatus(a, b *ProcessInfo) bool {
	return a.State == b.State && a.PID == b.PID && a.Disabled == b.Disabled
}

// describeMismatch formats the cached and the actual status of a process for the log. Either may be nil.
func describeMismatch(known, now *ProcessInfo) string {
	text := func(p *ProcessInfo) string {
		if p == nil {
			return "unknown"
		}
		return fmt.Sprintf("%s with pid %d, disabled %t", p.State, p.PID, p.Disabled)
	}
	return text(known) + " for the cluster, and is " + text(now)
}

// checksum hashes the name of the process and the fields that sameStatus compares. The algorithm must not
// change, because nodes of different releases compare their results.
func (p *ProcessInfo) checksum() uint64 {
	text := make([]byte, 0, 128)
	text = append(append(append(text, p.Group...), ':'), p.Name...)
	text = strconv.AppendInt(append(text, ' '), int64(p.State), 10)
	text = strconv.AppendInt(append(text, ' '), int64(p.PID), 10)
	text = strconv.AppendBool(append(text, ' '), p.Disabled)
	h := fnv.New64a()
	h.Write(text)
	return h.Sum64()
}

// tickChecksum returns the checksum of the node's processes as it is sent in a tick. It is never 0, because 0
// means that a tick carries no checksum.
func (n *node) tickChecksum() uint64 { return max(n.checksum, 1) }

// verifyChecksum requests the full Report of a peer if its checksum differs from that of the local copy.
func (c *Core) verifyChecksum(n *node, sum uint64) {
	if sum != 0 && sum != n.tickChecksum() {
		n.hasChecksumMismatch = true
		c.emit(Resync{Identifier: n.id.Identifier})
	}
}

// logMismatches logs the differences that a full Report corrects after a checksum mismatch.
func (c *Core) logMismatches(n *node, infos []ProcessInfo) {
	if !n.hasChecksumMismatch {
		return
	}
	n.hasChecksumMismatch = false
	seen := make(map[process.Namespec]bool, len(infos))
	for i := range infos {
		info := &infos[i]
		ns := info.Namespec()
		seen[ns] = true
		if known := c.reportedInfo(n, ns); known == nil || !sameStatus(known, info) {
			c.log(Error, "process %s of %s was %s", ns, n, describeMismatch(known, info))
		}
	}
	for _, ns := range c.unlistedProcesses(n, seen) {
		c.log(Error, "process %s of %s was %s", ns, n, describeMismatch(c.reportedInfo(n, ns), nil))
	}
}

// DiffSorted walks two sorted lists and yields each pair of old and new elements that are not the same pointer.
// The old element is nil for an addition, and the new element is nil for a removal.
func DiffSorted[T any](before, after []*T, compare func(a, b *T) int) iter.Seq2[*T, *T] {
	return func(yield func(*T, *T) bool) {
		for len(before) > 0 || len(after) > 0 {
			order := 0
			switch {
			case len(before) == 0:
				order = 1
			case len(after) == 0:
				order = -1
			case before[0] != after[0]: // Most pointers are equal and need no comparison.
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
