package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A node can fall silent while a user stops or restarts one of its processes. The request then fails, because the
// process may still run. That run ends when its node returns; see outdatedruns.go.

// watchStops remembers where the processes are up. The returned function reports whether such a node has fallen silent
// and was lost before it confirmed the stop of a process, which may therefore still run.
func watchStops(procs []*proc) (isUnconfirmed func(*proc) bool) {
	before := map[*proc][]*node{}
	for _, p := range procs {
		before[p] = p.upNodes()
	}
	return func(p *proc) bool {
		return slices.ContainsFunc(before[p], func(n *node) bool {
			return n.isSuspected && p.infos[n] != nil && p.infos[n].SpawnErrKind == process.SpawnErrNodeLost
		})
	}
}

// watchOldCopies records which copies of the processes are running. The returned function reports whether a recorded
// copy of a process may still run.
func watchOldCopies(procs []*proc) (mayStillRun func(*proc) bool) {
	isSameRun, isUnconfirmed := snapshotRuns(procs), watchStops(procs)
	return func(p *proc) bool { return isSameRun(p) || isUnconfirmed(p) }
}
