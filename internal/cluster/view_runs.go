package cluster

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/process"
)

// RemoteRuns identifies the RUNNING children that a process has on other nodes; see dependency.Status.Runs.
func (v *View) RemoteRuns(p *ProcessView) process.NameList {
	return listRuns(matching(p.Infos, func(at ProcessAt) bool { return at.Identifier != v.Self.Identifier }))
}

// listRuns returns a name for each of the copies that is RUNNING. The name differs for each child.
func listRuns(copies []ProcessAt) process.NameList {
	var runs []string
	for _, at := range copies {
		if at.Info != nil && at.Info.State == process.Running {
			runs = append(runs, at.Identifier+"/"+strconv.Itoa(at.Info.PID))
		}
	}
	return process.NewNameList(runs...)
}

// MayRetryHere reports whether the local node may start a managed process again without an order. That is so if the
// process runs nowhere, its last attempt has failed on this node, and no user has stopped it. At most one node gets true.
func (v *View) MayRetryHere(name process.Namespec) bool {
	p := v.Process(name)
	if p == nil || len(p.Infos) == 0 || len(p.Running) > 0 || p.StoppedByUser {
		return false
	}
	last := slices.MaxFunc(p.Infos, func(a, b ProcessAt) int {
		return cmp.Or(cmp.Compare(a.Info.Change, b.Info.Change), cmp.Compare(a.Identifier, b.Identifier))
	})
	return last.Identifier == v.Self.Identifier && last.Info.State == process.Fatal && v.AllowsStartOn(p, v.Self)
}
