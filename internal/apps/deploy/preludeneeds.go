package deploy

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// This file finds the new processes of a set that must start early, because other programs name them in depends_on.
//
// A roll-out updates one node after another. During its turn, a node waits until its changed processes are healthy. But
// a new managed process, which has rules, normally starts after the last turn, and a new plain process, which has none,
// starts in the turn of its own node. An earlier turn that needs such a process would wait until it times out.

// plannedProcess describes a process, or a whole replicated program, that a node will have once a set is applied. Jobs
// are left out.
type plannedProcess struct {
	Process process.Namespec     `json:"process"`
	Program string               `json:"program"`
	Kind    plannedKind          `json:"kind"`
	Needs   []process.Dependency `json:"needs,omitempty"`
	IsNew   bool                 `json:"new,omitempty"`
	// Starts is true if the roll-out starts or restarts the process even if no other process depends on it.
	Starts bool `json:"starts,omitempty"`
}

type plannedKind string

const (
	plainProcess      plannedKind = "plain"
	managedProcess    plannedKind = "managed"
	replicatedProgram plannedKind = "replicated"
)

// isJudgedInTurn reports whether a node waits for the process to run before the node ends its turn.
func (p plannedProcess) isJudgedInTurn() bool {
	return p.Starts && !(p.Kind == managedProcess && p.IsNew)
}

// listPlannedProcesses returns the replicated services of the affected groups, and the other processes that a plan
// adds or restarts. next holds the rules after the set.
func listPlannedProcesses(
	next *rules.Set, cfg *config.Config, isAffected func(group string) bool, plan []ops.PlanStep,
) (planned []plannedProcess) {
	actions := map[process.Namespec]supervisor.Action{}
	for _, step := range plan {
		actions[process.ParseNamespec(step.Name)] = supervisor.Action(step.Action)
	}
	for _, g := range cfg.Groups {
		if !isAffected(g.Name) {
			continue
		}
		for _, spec := range g.Specs {
			action := actions[spec.Namespec()]
			isNew, restarts := action == supervisor.AddAction, action == supervisor.RestartAction
			if spec.Replica != nil || spec.Schedule != "" || !isNew && !restarts {
				continue
			}
			p := plannedProcess{Process: spec.Namespec(), Program: spec.Program, Kind: plainProcess,
				Needs: spec.Dependencies, IsNew: isNew}
			p.Starts = restarts || configfiles.Autostarts(cfg, next, spec) || configfiles.IsStartedByRules(next, spec)
			if next.Application(g.Name, rules.Config).Managed {
				p.Kind = managedProcess
			}
			planned = append(planned, p)
		}
		for _, t := range g.Replicated {
			hasNoReplicas := t.Count == 0 && !t.IsOnAllNodes
			if t.IsJob || t.First.IsTask || hasNoReplicas {
				continue
			}
			isNew := actions[t.Name()] == supervisor.AddAction
			changes := slices.ContainsFunc(plan, func(step ops.PlanStep) bool {
				name := process.ParseNamespec(step.Name)
				return name == t.Name() || name.Group == g.Name && t.HasReplica(name.Process)
			})
			staysStopped := isNew && t.BeginsStopped
			planned = append(planned, plannedProcess{Process: t.Name(), Program: t.Program, Kind: replicatedProgram,
				Needs: t.First.Dependencies, IsNew: isNew, Starts: changes && !staysStopped})
		}
	}
	return planned
}

// A predecessor is a running process that a set removes, and that is exclusive or is not a replica. Any new process may
// be the same program under another name, so no new dependency may start early while a predecessor runs.
type predecessor struct {
	Process   process.Namespec `json:"process"`
	IsReplica bool             `json:"replica,omitempty"`
}

// listPredecessors returns the predecessors that a plan removes from this node.
func (l *localNode) listPredecessors(plan []ops.PlanStep) (found []predecessor) {
	for _, step := range plan {
		if supervisor.Action(step.Action) != supervisor.RemoveAction || !step.Running {
			continue
		}
		p, err := l.Supervisor.Process(process.ParseNamespec(step.Name))
		if err == nil && (p.Spec.Replica == nil || p.Spec.Replica.IsExclusive) {
			found = append(found, predecessor{Process: p.Spec.Namespec(), IsReplica: p.Spec.Replica != nil})
		}
	}
	return found
}

// setProcesses combines the planned processes and the predecessors of all nodes.
type setProcesses struct {
	// turns lists the nodes in the order of their turns.
	turns        []string
	byName       map[process.Namespec]*placedProcess
	predecessors []predecessor
}

// placedProcess is a plannedProcess with the nodes that will have it, in the order of their turns.
type placedProcess struct {
	plannedProcess
	nodes []string
}

func combineProcesses(turns []string, preflights map[string]preflightResult) *setProcesses {
	s := &setProcesses{turns: turns, byName: map[process.Namespec]*placedProcess{}}
	for _, node := range turns {
		s.predecessors = append(s.predecessors, preflights[node].Predecessors...)
		for _, p := range preflights[node].Processes {
			known := s.byName[p.Process]
			if known == nil {
				s.byName[p.Process] = &placedProcess{plannedProcess: p, nodes: []string{node}}
				continue
			}
			known.nodes = append(known.nodes, node)
			known.Needs = slices.Concat(known.Needs, p.Needs) // A section may have a variant for each node.
			known.IsNew = known.IsNew && p.IsNew
			known.Starts = known.Starts || p.Starts
		}
	}
	return s
}

// compareWith corrects IsNew and Starts with the state of the whole cluster, which the plan of a single node lacks. A
// process is not new if it keeps running on another node. The roll-out does not start replicas that a user has stopped,
// but it does start those that should run and are missing.
func (s *setProcesses) compareWith(v *cluster.View) {
	for name, p := range s.byName {
		if p.Kind != replicatedProgram {
			known := v.Process(name)
			isRunning := known != nil && len(known.Running) > 0
			isRemovedFromOldNode := slices.Contains(s.predecessors, predecessor{Process: name})
			p.IsNew = p.IsNew && (!isRunning || isRemovedFromOldNode)
		} else if known := v.Program(name); known != nil && len(known.Replicas) > 0 {
			p.IsNew = false
			restartsReplicas := p.Starts && known.Desired > 0
			lacksReplicas := known.Running < known.Desired
			p.Starts = restartsReplicas || lacksReplicas
		}
	}
}

// all returns the processes in the order of their names.
func (s *setProcesses) all() []*placedProcess {
	return slices.SortedFunc(maps.Values(s.byName), func(a, b *placedProcess) int {
		return strings.Compare(fullName(a.Process), fullName(b.Process))
	})
}

// newDependencies returns the new processes, except replicas, that the depends_on of a process names.
func (s *setProcesses) newDependencies(name process.Namespec) []*placedProcess {
	dependent := s.byName[name]
	if dependent == nil || len(dependent.Needs) == 0 {
		return nil
	}
	return slices.DeleteFunc(s.all(), func(p *placedProcess) bool {
		return !dependent.dependsOn(p) || !p.IsNew || p.Kind == replicatedProgram
	})
}

// dependsOn reports whether the depends_on of p names another process or program.
func (p *placedProcess) dependsOn(other *placedProcess) bool {
	return p != other && slices.ContainsFunc(p.Needs, func(need process.Dependency) bool {
		return need.Matches(other.Program, other.Process)
	})
}

// findAwaited returns the new dependencies that must start early, because they would otherwise start after the turn
// that waits for them.
func (s *setProcesses) findAwaited() (awaited []process.Namespec) {
	for _, judged := range s.all() {
		if !judged.isJudgedInTurn() {
			continue
		}
		// A plain process without autostart joins the turn, because the node starts it as a dependency.
		inTurn := []*placedProcess{judged}
		for i := 0; i < len(inTurn); i++ {
			for _, p := range s.newDependencies(inTurn[i].Process) {
				startsInLaterTurn := p.Starts && s.firstTurnOf(p) > s.firstTurnOf(judged)
				switch {
				case p.Kind == managedProcess, startsInLaterTurn:
					awaited = append(awaited, p.Process)
				case !p.Starts && !slices.Contains(inTurn, p):
					inTurn = append(inTurn, p)
				}
			}
		}
	}
	return awaited
}

func (s *setProcesses) firstTurnOf(p *placedProcess) int { return slices.Index(s.turns, p.nodes[0]) }

// listEarlyStarts returns the named processes and all new processes that they need, with dependencies first. A process
// needs the processes in its depends_on, and those that findEarlier returns for it.
func (s *setProcesses) listEarlyStarts(names []process.Namespec, order sequenceChanges) (starts []rollout.EarlyStart) {
	seen := map[process.Namespec]bool{}
	var visit func(process.Namespec)
	visit = func(name process.Namespec) {
		if seen[name] {
			return
		}
		seen[name] = true
		for _, earlier := range order.findEarlier(name) {
			visit(earlier)
		}
		for _, p := range s.newDependencies(name) {
			visit(p.Process)
		}
		start := rollout.EarlyStart{Name: fullName(name), Nodes: order.nodesOf(name)}
		if p := s.byName[name]; p != nil {
			start.Nodes, start.After = p.nodes, s.findManagedNeeds(p)
		}
		starts = append(starts, start)
	}
	for _, name := range names {
		visit(name)
	}
	return starts
}

// findManagedNeeds returns the new managed processes that a plain one depends on, also through other plain ones.
func (s *setProcesses) findManagedNeeds(dependent *placedProcess) []string {
	if dependent.Kind != plainProcess {
		return nil
	}
	managed, plain := nameSet{}, []*placedProcess{dependent}
	for i := 0; i < len(plain); i++ {
		for _, p := range s.newDependencies(plain[i].Process) {
			if p.Kind == managedProcess {
				managed[fullName(p.Process)] = true
			} else if !slices.Contains(plain, p) {
				plain = append(plain, p)
			}
		}
	}
	return managed.sorted()
}

// listAdditions returns the new programs that the roll-out starts.
func (s *setProcesses) listAdditions() (additions []rollout.Addition) {
	for _, p := range s.all() {
		if !p.IsNew || !p.Starts {
			continue
		}
		addition := rollout.Addition{Name: fullName(p.Process), IsReplicated: p.Kind == replicatedProgram}
		for _, other := range s.byName {
			addition.IsDependency = addition.IsDependency || other.dependsOn(p)
		}
		if p.Kind != managedProcess && s.firstTurnOf(p) > 0 {
			addition.FirstNode = p.nodes[0]
		}
		additions = append(additions, addition)
	}
	return additions
}

// listSetProcesses returns the processes of a set for the present order of the nodes.
func (t *draftOrder) listSetProcesses(v *cluster.View) *setProcesses {
	processes := combineProcesses(t.Nodes, t.preflights)
	processes.compareWith(v)
	return processes
}

// predecessorNames returns the sorted names of the predecessors.
func (s *setProcesses) predecessorNames() []string {
	names := nameSet{}
	for _, p := range s.predecessors {
		names[fullName(p.Process)] = true
	}
	return names.sorted()
}
