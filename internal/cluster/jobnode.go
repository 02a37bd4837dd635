package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// NodeOfJob returns the node that is to run a job under QUORUM next, nil for none. It is up, serves and has the schedule, and the rule identifiers and the
// starting strategy choose it. Each node asks its own View, and all must find the same. So LOCAL counts as CONFIG, and the load of jobs does not count,
// because it changes just when they are due.
func (v *View) NodeOfJob(ns process.Namespec) *InstanceView {
	job := v.Process(ns)
	if job == nil {
		return nil
	}
	var nodes []*InstanceView
	for _, name := range job.Identifiers {
		nodes = append(nodes, v.Resolve(name)...)
	}
	if len(nodes) == 0 {
		nodes = slices.SortedFunc(slices.Values(v.Instances), func(a, b *InstanceView) int { return cmp.Compare(a.Nick, b.Nick) })
	}
	nodes = slices.DeleteFunc(nodes, func(n *InstanceView) bool {
		info := job.At(n.Identifier)
		return n.State != InstanceRunning && n.State != InstanceChecked || n.Standing != Serving || info == nil || info.NextRun == 0
	})
	if len(nodes) == 0 {
		return nil
	}
	app := v.Application(ns.Group)
	if s := app.Rules.StartingStrategy; s == rules.Config || s == rules.Local {
		return nodes[0]
	}
	loads, list := v.steadyLoads(), make([]candidate, len(nodes))
	for i, n := range nodes {
		list[i].own = loads[n.Identifier]
		for _, m := range v.Instances {
			if m == n || n.sameMachine(m.Identity) {
				list[i].machine += loads[m.Identifier]
			}
		}
	}
	return nodes[best(list, app.Rules.StartingStrategy)]
}

// steadyLoads returns the load of each node without that of jobs, by identifier.
func (v *View) steadyLoads() map[string]int {
	loads := map[string]int{}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			for _, at := range p.Infos {
				if at.Info.State.IsRunning() && !at.Info.Job && slices.Contains(p.Running, at.Identifier) {
					loads[at.Identifier] += p.Rules.ExpectedLoad
				}
			}
		}
	}
	return loads
}
