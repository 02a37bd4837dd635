package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// View.Applications has only the processes that exist on some node. Supvisors' interfaces know nothing of replicated
// programs, so they must also list the replicas without a node, and the applications that have no process at all.

// ListedApplications returns the ListedApplication for each name, sorted by name. The caller must not modify the slice.
func (v *View) ListedApplications() []*ApplicationView {
	if len(v.Programs) == 0 {
		return v.Applications
	}
	names := mapSlice(v.Applications, func(a *ApplicationView) string { return a.Name })
	for _, p := range v.Programs {
		names = append(names, p.Name.Group)
	}
	slices.Sort(names)
	return mapSlice(slices.Compact(names), v.ListedApplication)
}

// ListedApplication is like Application, but includes the replicas that have no process. Their Infos are empty. It
// also finds an application whose programs are all pending or scaled to 0.
func (v *View) ListedApplication(name string) *ApplicationView {
	app, programs := v.Application(name), v.ProgramsOf(name)
	if app == nil && len(programs) > 0 {
		app = &ApplicationView{
			Name:        name,
			Rules:       v.rules.Application(name, v.starting),
			Identifiers: []string{"*"},
			State:       ApplicationStopped,
		}
		for _, p := range programs {
			app.addFailureOf(p)
		}
	}
	var absent []*ProcessView
	for _, p := range programs {
		for _, r := range p.Replicas {
			if r.Info == nil && app.Process(r.Name.Process) == nil {
				absent = append(absent, r.asAbsentProcess())
			}
		}
	}
	if absent == nil {
		return app
	}
	// The processes of a job, or of a program with replicas=all, have the same name on all nodes.
	absent = slices.CompactFunc(absent, func(a, b *ProcessView) bool { return a.Namespec == b.Namespec })
	listed := *app
	listed.Processes = slices.Concat(app.Processes, absent)
	slices.SortFunc(listed.Processes, func(a, b *ProcessView) int { return compareNames(a.Namespec, b.Namespec) })
	return &listed
}

// asAbsentProcess describes a replica that has no process. As in Supvisors, it is FATAL if no node can take it.
func (r ReplicaView) asAbsentProcess() *ProcessView {
	p := &ProcessView{
		Namespec:    r.Name,
		Identifiers: []string{"*"},
		State:       process.Stopped,
		Shown:       process.Stopped,
		Expected:    true,
		Running:     []string{},
		IsReplica:   true,
	}
	if r.Progress == ReplicaStuck {
		p.Shown = process.Fatal
		p.Expected = false
		p.Reason = r.Reason
	}
	return p
}

// IsManaged reports whether the Master places the application's processes, by the rules files or because all of them
// are replicas. Clients of Supvisors start and stop only such applications.
func (a *ApplicationView) IsManaged() bool {
	return a.Rules.Managed || !slices.ContainsFunc(a.Processes, func(p *ProcessView) bool { return !p.IsReplica })
}
