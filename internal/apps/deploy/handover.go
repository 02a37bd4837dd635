package deploy

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// This file carries out the handover that handoverplan.go has planned, and undoes it in a rollback.

// removeEarly removes this node's part of Prelude.Removals, and waits until the other nodes have removed theirs.
func (d *driver) removeEarly(ctx context.Context, r *rollout.Rollout, trial *openTrial) error {
	if !r.Prelude.HasHandover() {
		return nil
	}
	trial.StopWith(findRemovedRuns(d.view(), r.Prelude.Removals))
	trial.RemoveAhead(func(spec *process.Spec) bool { return d.isRemovedEarly(r, spec) })
	if trial.Err() != nil {
		return trial.Err()
	}
	return d.awaitPrelude(ctx, r, d.checkRemovalsDone)
}

func (d *driver) isRemovedEarly(r *rollout.Rollout, spec *process.Spec) bool {
	return slices.ContainsFunc(r.Prelude.Removals, func(removal rollout.EarlyRemoval) bool {
		return removal.Covers(spec) && slices.Contains(removal.Nodes, d.deps.NodeName)
	})
}

// checkRemovalsDone returns an error if a node still has something that the prelude removes. If a node has left the
// roll-out, its process counts only while it is running.
func (d *driver) checkRemovalsDone(r *rollout.Rollout) error {
	v := d.view()
	for _, removal := range r.Prelude.Removals {
		name := process.ParseNamespec(removal.Name)
		running := findRunningNodes(v, name, removal.IsReplicated)
		for _, node := range removal.Nodes {
			if slices.Contains(running, node) || r.TakesPart(node) && d.isDefinedOn(node, removal) {
				return fmt.Errorf("%s has not removed %s; supervisorctl doctor may say why", node, removal.Name)
			}
		}
	}
	return nil
}

// isDefinedOn reports whether a node has the process or the replicated program of a removal.
func (d *driver) isDefinedOn(node string, removal rollout.EarlyRemoval) bool {
	name, id := process.ParseNamespec(removal.Name), d.identifier(node)
	if removal.IsReplicated {
		p := d.view().Program(name)
		return p != nil && slices.ContainsFunc(p.Offers, func(o cluster.Offer) bool { return o.Identifier == id })
	}
	p := d.view().Process(name)
	return p != nil && p.At(id) != nil && !p.At(id).IsReplica
}

// findRunningNodes returns the live nodes on which a process, or a replica of a program, has not stopped.
func findRunningNodes(v *cluster.View, name process.Namespec, isReplicated bool) (nodes []string) {
	application := v.Application(name.Group)
	if application == nil {
		return nil
	}
	for _, p := range application.Processes {
		for _, at := range p.Infos {
			isMeant := p.Namespec == name && !at.Info.IsReplica
			if isReplicated {
				isMeant = at.Info.IsReplica && at.Info.Program == name.Process
			}
			node := v.Instance(at.Identifier)
			if isMeant && !at.Info.State.IsStopped() && node != nil && node.State == cluster.InstanceRunning {
				nodes = append(nodes, node.Nick)
			}
		}
	}
	return nodes
}

// undoHandover is a handover in reverse: all nodes remove the new programs, and then restore the old programs. The old
// programs thus run before the rollback restarts their dependents. undoHandover returns when this node's turn has come.
// If a step fails, the rest of the rollback restores the old programs, and reports what is missing.
func (d *driver) undoHandover(ctx context.Context, k subjectKind, r *rollout.Rollout, trial *openTrial) {
	restored, affects := d.deps.Supervisor.Loaded(), k.affects(r.Subject.Name())
	successors := listSuccessors(r)
	trial.StopWith(findRemovedRuns(d.view(), successors))
	trial.RemoveAhead(func(spec *process.Spec) bool {
		isListed := slices.ContainsFunc(successors, func(s rollout.EarlyRemoval) bool { return s.Covers(spec) })
		isAffectedJob := spec.Schedule != "" && affects(spec)
		return (isListed || isAffectedJob) && !definesProgramOf(restored, spec)
	})
	err := d.awaitPrelude(ctx, r, func(*rollout.Rollout) error { return d.checkStopped(r, successors) })
	if err == nil {
		trial.RestoreAhead(func(spec *process.Spec) bool {
			startsAtOnce := spec.Replica == nil && !d.isManaged(spec.Namespec())
			mayStartTooEarly := startsAtOnce && len(spec.Dependencies) > 0
			return d.isRemovedEarly(r, spec) && !mayStartTooEarly
		})
	}
	d.watchPhase(ctx, r, func(_ *snapshot, latest *rollout.Rollout) bool {
		return !latest.IsAheadOfTurn(d.deps.NodeName)
	})
	if err == nil {
		d.restartRemoved(ctx, r)
	}
}

// listSuccessors returns what the rollback of a handover removes first. The results have no Nodes.
func listSuccessors(r *rollout.Rollout) (successors []rollout.EarlyRemoval) {
	for _, start := range r.Prelude.Starts {
		successors = append(successors, rollout.EarlyRemoval{Name: start.Name})
	}
	for _, a := range r.Additions {
		if !a.IsReplicated {
			successors = append(successors, rollout.EarlyRemoval{Name: a.Name})
		}
	}
	for _, c := range r.Replicas {
		if c.Before == nil {
			successors = append(successors, rollout.EarlyRemoval{Name: fullName(c.Program), IsReplicated: true})
		}
	}
	return successors
}

// definesProgramOf reports whether a configuration has a process, or the program of a replica.
func definesProgramOf(cfg *config.Config, spec *process.Spec) bool {
	g, _ := cfg.Group(spec.Group)
	if spec.Replica != nil {
		return slices.ContainsFunc(g.Replicated, func(t *config.ReplicaTemplate) bool {
			return t.Program == spec.Program
		})
	}
	return slices.ContainsFunc(g.Specs, func(s *process.Spec) bool { return s.Name == spec.Name && s.Replica == nil })
}

// checkStopped returns an error if one of the successors still runs. A process that the set has moved may run on its
// old nodes again.
func (d *driver) checkStopped(r *rollout.Rollout, successors []rollout.EarlyRemoval) error {
	for _, s := range successors {
		for _, node := range findRunningNodes(d.view(), process.ParseNamespec(s.Name), s.IsReplicated) {
			isRestored := slices.ContainsFunc(r.Prelude.Removals, func(old rollout.EarlyRemoval) bool {
				return old.Name == s.Name && old.IsReplicated == s.IsReplicated && slices.Contains(old.Nodes, node)
			})
			if !isRestored && r.TakesPart(node) {
				return fmt.Errorf("%s still runs on %s", s.Name, node)
			}
		}
	}
	return nil
}

// restartRemoved asks the Master to start the managed processes that a handover has removed. It first waits until all
// nodes have restored them, so that the Master can choose among all the nodes that the rules allow.
func (d *driver) restartRemoved(ctx context.Context, r *rollout.Rollout) {
	managed := slices.DeleteFunc(slices.Clone(r.Prelude.Removals), func(removal rollout.EarlyRemoval) bool {
		return removal.IsReplicated || !d.isManaged(process.ParseNamespec(removal.Name))
	})
	wait, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	err := d.awaitPrelude(wait, r, func(*rollout.Rollout) error {
		down := d.members(d.view()).down
		for _, removal := range managed {
			for _, node := range removal.Nodes {
				if !slices.Contains(down, node) && !d.isDefinedOn(node, removal) {
					return fmt.Errorf("%s has not restored %s", node, removal.Name)
				}
			}
		}
		return nil
	})
	if err != nil {
		return
	}
	var q startRequest
	for _, removal := range managed {
		q.Scope = append(q.Scope, removal.Name)
	}
	d.askMasterToStart(ctx, q)
}
