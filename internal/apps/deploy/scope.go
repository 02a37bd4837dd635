package deploy

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// nameSet matches processes against names of the forms "group:process" and "group:*".
type nameSet map[string]bool

func newNameSet(names []string) nameSet {
	set := nameSet{}
	for _, name := range names {
		set[name] = true
	}
	return set
}

func (s nameSet) has(ns process.Namespec) bool { return s[wholeGroup(ns.Group)] || s[fullName(ns)] }

func (s nameSet) sorted() []string { return slices.Sorted(maps.Keys(s)) }

func wholeGroup(group string) string { return group + ":*" }

// fullName returns "group:process", also if both parts are equal.
func fullName(ns process.Namespec) string { return ns.Group + ":" + ns.Process }

// processScope names the processes that a version affects on one node.
type processScope struct {
	// Managed lists the affected processes that the cluster manages, and Autostart the new or FATAL ones among
	// them that have autostart=true. setScope merges both lists into the roll-out request.
	Managed   []string `json:"managed,omitempty"`
	Autostart []string `json:"autostart,omitempty"`
	// HasFailed is true if an unmanaged process should run and has failed, or if any process is unhealthy.
	HasFailed bool `json:"has_failed,omitempty"`
}

// scopeOf classifies the processes that a version affects on this node. cfg and next are the configuration and the
// rules that apply with that version. next is nil without a cluster.
func (l *localNode) scopeOf(peers topology, specs []*process.Spec, cfg *config.Config, next *rules.Set) processScope {
	states := map[process.Namespec]process.State{}
	isUnhealthy := map[process.Namespec]bool{}
	for _, p := range l.Supervisor.Processes() {
		states[p.Info.Namespec()] = p.Info.State
		isUnhealthy[p.Info.Namespec()] = p.Info.Unhealthy.Reason != ""
	}
	var scope processScope
	isManaged := map[string]bool{}
	for _, spec := range specs {
		if _, isKnown := isManaged[spec.Group]; !isKnown {
			isManaged[spec.Group] = peers.isManagedBy(next, spec.Group)
		}
		state, exists := states[spec.Namespec()]
		autostarts := configfiles.Autostarts(cfg, next, spec)
		scope.HasFailed = scope.HasFailed || isUnhealthy[spec.Namespec()]
		if !isManaged[spec.Group] || spec.Replica != nil {
			scope.HasFailed = scope.HasFailed || autostarts && state == process.Fatal
			continue
		}
		scope.Managed = append(scope.Managed, fullName(spec.Namespec()))
		if autostarts && (!exists || state == process.Fatal) {
			scope.Autostart = append(scope.Autostart, fullName(spec.Namespec()))
		}
	}
	return scope
}

// setScope fills in which managed processes a roll-out affects, and which of them may fail without causing a
// rollback. A set can rename the processes of an application and change its rules, so the scope of a set
// consists of whole applications.
func setScope(o *rollout.Request, preflights map[string]preflightResult, v *cluster.View) {
	scope := nameSet{}
	autostart := nameSet{}
	groups := map[string]bool{}
	for _, s := range preflights {
		for _, name := range s.Scope.Managed {
			group := process.ParseNamespec(name).Group
			groups[group] = true
			if o.Subject.Kind() == rollout.Set {
				name = wholeGroup(group)
			}
			scope[name] = true
		}
		for _, change := range s.Rules {
			groups[change.Application], scope[wholeGroup(change.Application)] = true, true
		}
		maps.Copy(autostart, newNameSet(s.Scope.Autostart))
		maps.Copy(autostart, newNameSet(listNewSteps(v, s.Sequence)))
	}
	tolerated := nameSet{}
	for group := range groups {
		for _, name := range namesNotRunning(v, group) {
			tolerated[name] = true
		}
	}
	o.Scope, o.Tolerated, o.Autostart = scope.sorted(), tolerated.sorted(), autostart.sorted()
	o.MarkScopeFor07()
}

// listNewSteps returns the required steps that a set adds to applications that already exist and have a start_sequence.
// A step may have succeeded before an earlier set removed it, and then runs again only if Request.Autostart names it.
func listNewSteps(v *cluster.View, changes []sequenceChange) (names []string) {
	if v == nil {
		return nil
	}
	for _, c := range changes {
		isNewMember := v.Application(c.Process.Group) != nil && v.Process(c.Process) == nil
		if c.Kind == addsStep && c.Application > 0 && isNewMember {
			names = append(names, fullName(c.Process))
		}
	}
	return names
}

// namesNotRunning returns the processes of a group that are not RUNNING anywhere. If none is RUNNING, it returns the
// name of the whole group, which also covers the processes that a version adds.
func namesNotRunning(v *cluster.View, group string) []string {
	if v == nil || v.Application(group) == nil {
		return []string{wholeGroup(group)}
	}
	var names []string
	processes := v.Application(group).Processes
	for _, p := range processes {
		if p.State != process.Running {
			names = append(names, fullName(p.Namespec))
		}
	}
	if len(names) == len(processes) {
		return []string{wholeGroup(group)}
	}
	return names
}

// hasProcessesToStart reports whether an affected process should be running but is not. Rolling out an
// unchanged version then starts that process again, instead of reporting success.
func (t *draftOrder) hasProcessesToStart(v *cluster.View) bool {
	for _, s := range t.preflights {
		if s.Scope.HasFailed {
			return true
		}
	}
	if slices.ContainsFunc(t.Replicas, func(c cluster.ReplicaChange) bool { return len(c.Down) > len(c.Pending) }) {
		return true
	}
	scope := newNameSet(t.Scope)
	isInScope := func(m cluster.Missing) bool { return scope.has(m.Process) }
	return v != nil && slices.ContainsFunc(v.MissingForRollout(), isInScope)
}

// affectedSpecs returns the processes of this node that belong to a set or a release. It adds the first replica of
// each replicated program, because the node may hold none at the moment.
func (l *localNode) affectedSpecs(k subjectKind, subject rollout.Subject) []*process.Spec {
	var specs []*process.Spec
	affects := k.affects(subject.Name())
	for _, p := range l.Supervisor.Processes() {
		if affects(p.Spec) {
			specs = append(specs, p.Spec)
		}
	}
	for _, t := range affectedTemplates(l.Supervisor.Active(), affects) {
		specs = append(specs, t.First)
	}
	return specs
}

func (r *releases) affects(name string) func(*process.Spec) bool {
	section, _ := r.section(name)
	return section.Restarts
}

func (s *sets) affects(name string) func(*process.Spec) bool {
	loaded := s.local.Supervisor.Loaded()
	isInSet := s.groupsOf(name, loaded, loaded)
	return func(spec *process.Spec) bool { return isInSet(spec.Group) }
}

// plannedSpecs returns the processes that a set defines or changes in the configuration that is being planned.
func (s *sets) plannedSpecs(name string, planned *config.Config) []*process.Spec {
	var specs []*process.Spec
	isAffected := s.groupsOf(name, s.local.configuration(), planned)
	for _, g := range planned.Groups {
		if isAffected(g.Name) {
			specs = append(specs, g.Specs...)
		}
	}
	return specs
}
