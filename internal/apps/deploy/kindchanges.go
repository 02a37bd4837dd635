package deploy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A program that is stopped everywhere stays stopped if a set changes its kind. This file finds such programs for the
// plan, and carriedstops.go stores their stops during the roll-out.

// localKindChange is what a set does to the kind of a program on one node.
type localKindChange struct {
	rollout.KindChange
	// IsStopped is true if a user has stopped a process of the program. IsActive is true if a process runs or should
	// run. Neither is true for a program that is disabled, or that waits for its first start by hand.
	IsStopped bool `json:"stopped,omitempty"`
	IsActive  bool `json:"active,omitempty"`
	// Former names the processes of the old kind, unless they are replicas.
	Former []process.Namespec `json:"former,omitempty"`
}

// programForm is the kind of a program, with its processes unless they are replicas.
type programForm struct {
	kind      rollout.ProgramKind
	processes []process.Namespec
}

func programOf(spec *process.Spec) process.Namespec {
	return process.Namespec{Group: spec.Group, Process: spec.Program}
}

// listForms returns the programs of some groups under a set of rules, which is nil on a standalone daemon.
func (s *sets) listForms(groups []config.Group, set *rules.Set) map[process.Namespec]programForm {
	forms := map[process.Namespec]programForm{}
	for _, g := range groups {
		isManaged := s.peers.isManagedBy(set, g.Name)
		for _, spec := range g.Specs {
			if spec.Replica != nil {
				continue
			}
			form := forms[programOf(spec)]
			switch isJob := spec.Schedule != ""; {
			case isJob && isManaged && set.Program(spec.Group, spec.Name).Partition == rules.Quorum:
				form.kind = rollout.QuorumJob
			case isJob:
				form.kind = rollout.PlainJob
			case isManaged:
				form.kind = rollout.ManagedProgram
			default:
				form.kind = rollout.PlainProgram
			}
			form.processes = append(form.processes, spec.Namespec())
			forms[programOf(spec)] = form
		}
		for _, t := range g.Replicated {
			switch {
			case t.IsJob:
				forms[t.Name()] = programForm{kind: rollout.ReplicatedJob}
			case t.IsOnAllNodes:
				forms[t.Name()] = programForm{kind: rollout.ReplicaOnEachNode}
			default:
				forms[t.Name()] = programForm{kind: rollout.NumberedReplicas}
			}
		}
	}
	return forms
}

// listKindChanges returns the programs of this node that the named set adds, removes or gives another kind. cfg and
// next are the configuration and the rules with the set. The rules may also change programs outside the set.
func (s *sets) listKindChanges(name string, cfg *config.Config, next *rules.Set) (changes []localKindChange) {
	isAffected := s.groupsOf(name, s.local.configuration(), cfg)
	active := s.local.Supervisor.Active()
	groups := slices.Concat(
		slices.DeleteFunc(slices.Clone(active), func(g config.Group) bool { return isAffected(g.Name) }),
		slices.DeleteFunc(slices.Clone(cfg.Groups), func(g config.Group) bool { return !isAffected(g.Name) }))
	before, after := s.listForms(active, s.peers.rulesInForce()), s.listForms(groups, next)
	programs := maps.Clone(before)
	maps.Copy(programs, after)
	isIdle := map[process.Namespec]bool{}
	for _, p := range s.local.Supervisor.Processes() {
		awaitsUser := p.Info.State == process.Stopped && !s.local.Supervisor.Autostarts(p.Spec) && p.Spec.Schedule == ""
		isIdle[p.Spec.Namespec()] = awaitsUser || p.Info.Disabled && !p.Info.State.IsRunning()
	}
	for program := range programs {
		from, to := before[program], after[program]
		if from.kind == to.kind {
			continue
		}
		c := localKindChange{
			KindChange: rollout.KindChange{Program: program, From: from.kind, To: to.kind, Processes: to.processes},
			Former:     from.processes,
		}
		s.readStop(&c, isIdle)
		changes = append(changes, c)
	}
	return changes
}

// readStop fills in IsStopped and IsActive from the store of the old kind.
func (s *sets) readStop(c *localKindChange, isIdle map[process.Namespec]bool) {
	if c.From.HasReplicas() {
		c.IsStopped = s.scheduler.View().Book(c.Program).IsStoppedEverywhere()
		c.IsActive = !c.IsStopped
	}
	for _, name := range c.Former {
		isStopped := s.local.Supervisor.Book(name).Resolve(name, s.local.NodeName).Want == intent.Stop
		isActive := !isIdle[name]
		if p := s.scheduler.View().Process(name); c.From == rollout.ManagedProgram && p != nil {
			isActive = p.Desired || len(p.Running) > 0
		}
		c.IsStopped = c.IsStopped || isStopped
		c.IsActive = c.IsActive || isActive && !isStopped
	}
}

// mergeKindChanges combines the reports of the nodes. It returns the programs that change their kind, sorted by name.
func mergeKindChanges(preflights map[string]preflightResult) []localKindChange {
	merged := map[process.Namespec]localKindChange{}
	union := func(a, b []process.Namespec) []process.Namespec {
		all := slices.Concat(a, b)
		slices.SortFunc(all, compareNames)
		return slices.Compact(all)
	}
	for _, node := range slices.Sorted(maps.Keys(preflights)) {
		for _, c := range preflights[node].KindChanges {
			known := merged[c.Program]
			c.From, c.To = cmp.Or(known.From, c.From), cmp.Or(known.To, c.To)
			c.Processes, c.Former = union(known.Processes, c.Processes), union(known.Former, c.Former)
			c.IsStopped, c.IsActive = known.IsStopped || c.IsStopped, known.IsActive || c.IsActive
			merged[c.Program] = c
		}
	}
	maps.DeleteFunc(merged, func(_ process.Namespec, c localKindChange) bool {
		return c.From == "" || c.To == "" || c.From == c.To
	})
	byProgram := func(a, b localKindChange) int { return compareNames(a.Program, b.Program) }
	return slices.SortedFunc(maps.Values(merged), byProgram)
}

func compareNames(a, b process.Namespec) int { return cmp.Compare(fullName(a), fullName(b)) }

// planCarriedStops decides which programs stay stopped although their kind changes: those that a user has stopped, and
// that are active on no node. The cluster may start any other program that gets rules or replicas, so the steps of such
// a program no longer say that it stays stopped.
func (t *draftOrder) planCarriedStops(canCarry bool) {
	mayStart := map[process.Namespec]bool{}
	for _, c := range mergeKindChanges(t.preflights) {
		if canCarry && c.IsStopped && !c.IsActive {
			t.CarriedStops = append(t.CarriedStops, c.KindChange)
			continue
		}
		for _, name := range c.Former {
			mayStart[name] = c.To.HasReplicas() || c.To == rollout.ManagedProgram || c.From == rollout.ManagedProgram
		}
	}
	for _, found := range t.preflights {
		for i, step := range found.Steps {
			if mayStart[process.ParseNamespec(step.Name)] {
				found.Steps[i].StaysStopped = false
			}
		}
	}
}

// carriesStop reports whether a program stays stopped although its kind changes.
func (t *draftOrder) carriesStop(program process.Namespec) bool {
	return slices.ContainsFunc(t.CarriedStops, func(c rollout.KindChange) bool { return c.Program == program })
}
