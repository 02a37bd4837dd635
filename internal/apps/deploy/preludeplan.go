package deploy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// This file finds the rollout.Prelude of a set. prelude.go carries it out.

// sequenceChange says what a set does to one process of a start sequence on one node.
type sequenceChange struct {
	Process process.Namespec   `json:"process"`
	Kind    sequenceChangeKind `json:"kind"`
	// Application and Program are the values of start_sequence for the process.
	Application int `json:"application,omitempty"`
	Program     int `json:"program"`
}

type sequenceChangeKind string

const (
	addsStep     sequenceChangeKind = "step"    // The process becomes a required step.
	addsProcess  sequenceChangeKind = "add"     // The process is new, and is no required step.
	restartsCopy sequenceChangeKind = "restart" // The process runs, and changes.
	removesCopy  sequenceChangeKind = "remove"  // The process runs, and is removed.
)

// precedes reports whether the start order puts the process of c before that of other.
func (c sequenceChange) precedes(other sequenceChange) bool {
	if c.Process.Group == other.Process.Group {
		return c.Program < other.Program
	}
	return 0 < c.Application && c.Application < other.Application
}

// listSequenceChanges returns the changes that the plan of a node makes to start sequences. now and next are the rules
// before and after the set, and cfg is the configuration after it.
func listSequenceChanges(now, next *rules.Set, cfg *config.Config, plan []ops.PlanStep) (changes []sequenceChange) {
	add := func(set *rules.Set, ns process.Namespec, kind sequenceChangeKind) {
		app, program := set.Application(ns.Group, rules.Config), set.Program(ns.Group, ns.Process)
		if app.Managed && program.StartSequence > 0 {
			changes = append(changes,
				sequenceChange{Process: ns, Kind: kind, Application: app.StartSequence, Program: program.StartSequence})
		}
	}
	actions := map[process.Namespec]supervisor.Action{}
	for _, step := range plan {
		ns := process.ParseNamespec(step.Name)
		actions[ns] = supervisor.Action(step.Action)
		switch {
		case actions[ns] == supervisor.RestartAction:
			add(next, ns, restartsCopy)
		case actions[ns] == supervisor.RemoveAction && step.Running:
			add(now, ns, removesCopy)
		}
	}
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			ns := spec.Namespec()
			isNew, isUnchanged := actions[ns] == supervisor.AddAction, actions[ns] == ""
			switch {
			case spec.Replica != nil || spec.Schedule != "":
			case isRequiredStep(next, ns) && (isNew || isUnchanged && !isRequiredStep(now, ns)):
				add(next, ns, addsStep)
			case isNew:
				add(next, ns, addsProcess)
			}
		}
	}
	return changes
}

func isRequiredStep(set *rules.Set, ns process.Namespec) bool {
	program := set.Program(ns.Group, ns.Process)
	return program.Required && program.WaitExit && program.StartSequence > 0
}

// findPrelude returns the prelude for the sequence changes of all nodes.
func findPrelude(byNode map[string][]sequenceChange) (prelude rollout.Prelude) {
	byKind, nodes := map[sequenceChangeKind][]sequenceChange{}, map[sequenceChange][]string{}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		for _, c := range byNode[node] {
			if nodes[c] == nil {
				byKind[c.Kind] = append(byKind[c.Kind], c)
			}
			nodes[c] = append(nodes[c], node)
		}
	}
	stops := slices.Concat(byKind[restartsCopy], byKind[removesCopy])
	steps := slices.DeleteFunc(byKind[addsStep], func(step sequenceChange) bool {
		return !slices.ContainsFunc(stops, step.precedes)
	})
	if len(steps) == 0 {
		return rollout.Prelude{}
	}
	starts := slices.Clone(steps)
	for _, c := range byKind[addsProcess] {
		// A new process with the same position in the start order as a removed one may be that process under a new
		// name. The two must not run together, so the step uses the old process, and the new one starts later.
		mayBeRenamed := slices.ContainsFunc(byKind[removesCopy], func(old sequenceChange) bool {
			return old.Application == c.Application && old.Program == c.Program
		})
		if slices.ContainsFunc(steps, c.precedes) && !mayBeRenamed {
			starts = append(starts, c)
		}
	}
	slices.SortStableFunc(starts, func(a, b sequenceChange) int {
		return cmp.Or(cmp.Compare(a.Application, b.Application), cmp.Compare(a.Process.Group, b.Process.Group),
			cmp.Compare(a.Program, b.Program))
	})
	for _, c := range starts {
		prelude.Starts = append(prelude.Starts, rollout.EarlyStart{Name: fullName(c.Process), Nodes: nodes[c]})
	}
	for _, c := range byKind[restartsCopy] {
		followsStep := slices.ContainsFunc(steps, func(step sequenceChange) bool { return step.precedes(c) })
		if slices.ContainsFunc(steps, c.precedes) && !followsStep {
			prelude.Restarts = append(prelude.Restarts, fullName(c.Process))
		}
	}
	return prelude
}

// planPrelude gives the roll-out a prelude if it needs one. It must follow planPace. v is nil without a cluster.
func (t *draftOrder) planPrelude(v *cluster.View) {
	changes := map[string][]sequenceChange{}
	for node, found := range t.preflights {
		changes[node] = found.Sequence
	}
	prelude := findPrelude(changes)
	if prelude.IsZero() || v == nil {
		return
	}
	// A node with an earlier release would restart its programs without waiting for its turn. As the Master, such a
	// node would also drop the prelude.
	for _, n := range v.Instances {
		if n.State == cluster.InstanceRunning && n.Modes.Protocol < cluster.EarlyStepsProtocol {
			t.warnings.add(n.Nick, "it runs an earlier release of supvisors, so the new required steps run only after "+
				"the restarts: upgrade it first, or add the steps in a set of their own")
			return
		}
	}
	t.Prelude = prelude
	t.Pace.EarlyNodes = len(t.Nodes)
}
