package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// runPrelude carries out this node's part of a rollout.Prelude. It returns nil when it is this node's turn, and the
// Master has started the prelude's managed processes. Each node asks the Master for the steps, but the Master does not
// repeat a step that has succeeded.
func (d *driver) runPrelude(ctx context.Context, r *rollout.Rollout, trial *openTrial) error {
	if err := d.removeEarly(ctx, r, trial); err != nil {
		return err
	}
	var names []string
	independent := nameSet{}
	for _, start := range r.Prelude.Starts {
		names = append(names, start.Name)
		independent[start.Name] = len(start.After) == 0
	}
	trial.UpdateAhead(independent.has)
	d.createDependents(ctx, r, trial)
	if trial.Err() != nil {
		return trial.Err()
	}
	if err := d.awaitTurn(ctx, r); err != nil {
		return err
	}
	trial.UpdateAhead(newNameSet(r.Prelude.Restarts).has)
	if trial.Err() != nil {
		return trial.Err()
	}
	// With all new processes known, the Master can choose among all the nodes that the rules allow.
	if err := d.awaitCreated(ctx, r, independent); err != nil {
		return err
	}
	// The starts of a roll-out do not wait for other applications, so each application gets a request of its own.
	for _, scope := range splitByGroup(names) {
		if slices.ContainsFunc(scope, func(name string) bool { return !independent[name] }) {
			trial.UpdateAhead(newNameSet(scope).has)
			d.awaitDependents(ctx, r, newNameSet(scope))
		}
		if err := d.startEarly(ctx, r, trial, startRequest{Scope: scope, Also: scope, Changed: r.Nodes}); err != nil {
			return err
		}
	}
	// This node restarts its processes in place, so its own host needs the steps with the scope HOST too.
	for _, name := range names {
		if ns := process.ParseNamespec(name); d.rulesInForce().Program(ns.Group, ns.Process).Scope != rules.HostScope {
			continue
		}
		step := []string{name}
		if err := d.startEarly(ctx, r, trial, startRequest{Scope: step, Also: step, Node: d.deps.NodeName}); err != nil {
			return err
		}
	}
	return nil
}

// createDependents creates the processes that have an EarlyStart.After, each as soon as the processes in that list have
// started. It returns early when this node's turn begins, because this node may then have to ask the Master to start
// those dependencies, and would otherwise wait forever.
func (d *driver) createDependents(ctx context.Context, r *rollout.Rollout, trial *openTrial) {
	isPending := func(name string) bool {
		p := d.view().Process(process.ParseNamespec(name))
		return p == nil || p.State != process.Running && p.State != process.Exited
	}
	for _, start := range r.Prelude.Starts {
		if len(start.After) == 0 || trial.Err() != nil {
			continue
		}
		isDue := false
		d.watchPhase(ctx, r, func(_ *snapshot, latest *rollout.Rollout) bool {
			isDue = !slices.ContainsFunc(start.After, isPending)
			return isDue || !latest.IsAheadOfTurn(d.deps.NodeName)
		})
		if !isDue {
			return
		}
		trial.UpdateAhead(nameSet{start.Name: true}.has)
	}
}

// awaitDependents waits up to peerTimeout until the other nodes have created the named processes in createDependents.
func (d *driver) awaitDependents(ctx context.Context, r *rollout.Rollout, names nameSet) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	_ = d.awaitCreated(ctx, r, names) // If a process is still missing, its dependent fails and reports that.
}

// startEarly asks the Master to start processes of a prelude. It returns an error if one of them is missing afterwards.
func (d *driver) startEarly(ctx context.Context, r *rollout.Rollout, trial *openTrial, q startRequest) error {
	q.Repeat = newEarlyRepeatRequest(r, q.Scope)
	response, err := d.requestStarts(ctx, q)
	if err != nil {
		return fmt.Errorf("the Master cannot start %s: %w", listNames(q.Scope), err)
	}
	if len(response.Missing) > 0 {
		var lines []string
		for _, m := range response.Missing {
			lines = append(lines, m.String())
		}
		return errors.New(strings.Join(limitLines(lines), "\n"))
	}
	if len(response.Started) > 0 {
		trial.AddNote("the Master started " + listNames(response.Started) + " before the later programs")
	}
	return nil
}

// splitByGroup splits a list of processes where their group changes.
func splitByGroup(names []string) (parts [][]string) {
	for i, name := range names {
		if i == 0 || process.ParseNamespec(name).Group != process.ParseNamespec(names[i-1]).Group {
			parts = append(parts, nil)
		}
		parts[len(parts)-1] = append(parts[len(parts)-1], name)
	}
	return parts
}

// awaitTurn waits for the turn of this node. It returns an error if the roll-out ends first.
func (d *driver) awaitTurn(ctx context.Context, r *rollout.Rollout) error {
	hasTurn := false
	d.watchPhase(ctx, r, func(_ *snapshot, latest *rollout.Rollout) bool {
		hasTurn = !latest.IsAheadOfTurn(d.deps.NodeName)
		return hasTurn
	})
	if !hasTurn {
		<-ctx.Done() // The core cancels a Try task whose phase has ended.
	}
	return ctx.Err()
}

// awaitPrelude calls check after each change in the cluster, until check returns nil, the phase ends or startTimeout
// has passed. It returns the last result of check.
func (d *driver) awaitPrelude(ctx context.Context, r *rollout.Rollout, check func(*rollout.Rollout) error) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err := errors.New("the roll-out has ended")
	d.watchPhase(ctx, r, func(_ *snapshot, latest *rollout.Rollout) bool {
		err = check(latest)
		return err == nil
	})
	return err
}

// awaitCreated waits until all nodes have created the named processes of the prelude.
func (d *driver) awaitCreated(ctx context.Context, r *rollout.Rollout, names nameSet) error {
	return d.awaitPrelude(ctx, r, func(latest *rollout.Rollout) error { return d.checkCreated(latest, names) })
}

// checkCreated returns an error if a node that takes part lacks one of the named processes of the prelude.
func (d *driver) checkCreated(r *rollout.Rollout, names nameSet) error {
	v := d.view()
	for _, start := range r.Prelude.Starts {
		if !names[start.Name] {
			continue
		}
		p := v.Process(process.ParseNamespec(start.Name))
		lacksProcess := func(node string) bool { return r.TakesPart(node) && (p == nil || p.At(d.identifier(node)) == nil) }
		if i := slices.IndexFunc(start.Nodes, lacksProcess); i >= 0 {
			return fmt.Errorf("%s has not added %s; supervisorctl doctor may say why", start.Nodes[i], start.Name)
		}
	}
	return nil
}
