package deploy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A set runs a required step whose command it changes, as it runs a new one. A rollback and "apply --back" restore the
// earlier command without running it, and let the step count as succeeded, so that its dependents start.

// planChangedSteps fills in Request.ChangedSteps, and corrects the nodes' plans for the steps that will run.
func (t *draftOrder) planChangedSteps(v *cluster.View, changes sequenceChanges) {
	names := nameSet{}
	for _, c := range changes.additions() {
		if c.Kind == changesStep {
			names[fullName(c.Process)] = true
		}
	}
	for _, name := range names.sorted() {
		p := v.Process(process.ParseNamespec(name))
		t.ChangedSteps = append(t.ChangedSteps, rollout.ChangedStep{Name: name, HadSucceeded: p != nil && v.HasSucceeded(p)})
	}
	if len(names) == 0 || t.returnsToEarlierVersion() {
		return
	}
	for _, found := range t.preflights {
		for i, step := range found.Steps {
			if p := v.Process(process.ParseNamespec(step.Name)); p != nil && names.has(p.Namespec) && !p.StoppedByUser {
				found.Steps[i].StaysStopped = false
			}
		}
	}
	if hasRelease07Node(v) {
		t.errors.add(t.Nodes[0], "the set changes the command of the step "+listNames(names.sorted())+
			", which a node with the previous release would not run: upgrade all nodes first, or rename the step")
	}
}

// markFollowedSteps marks the steps after which the set starts a process that no start sequence orders: a replica of
// the step's application, or a dependent of a changed step. findAwaited covers the dependents of a new step. New
// replicas do not follow a new step, which may need them.
func (s sequenceChanges) markFollowedSteps(v *cluster.View, processes *setProcesses) {
	all := processes.all()
	for _, changes := range s {
		for i, c := range changes {
			step := &placedProcess{plannedProcess: plannedProcess{Process: c.Process}}
			if known := v.Process(c.Process); known != nil && len(known.Infos) > 0 {
				step.Program = known.Infos[0].Info.Program
			}
			isChanged := c.Kind == changesStep
			changes[i].hasFollower = c.isStep() && slices.ContainsFunc(all, func(p *placedProcess) bool {
				isOwnReplica := p.Kind == replicatedProgram && p.Process.Group == c.Process.Group
				return p.Starts && (isOwnReplica && (isChanged || !p.IsNew) || isChanged && p.dependsOn(step))
			})
		}
	}
}

// A repeatRequest names the changed steps that a startRequest runs.
type repeatRequest struct {
	Steps []string `json:"steps"`
	// Nodes lists the nodes that take part in the roll-out.
	Nodes []string `json:"nodes"`
	// Set and Version name what these nodes are about to load. Set is empty if all of them have had their turns.
	Set     string          `json:"set,omitempty"`
	Version rollout.Version `json:"version,omitzero"`
}

// newRepeatRequest returns the request for the changed steps among scope. It is zero if there are none.
func newRepeatRequest(r *rollout.Rollout, scope []string) repeatRequest {
	wanted := newNameSet(scope)
	steps := slices.DeleteFunc(r.StepsToRepeat(), func(name string) bool { return !wanted.has(process.ParseNamespec(name)) })
	if len(steps) == 0 {
		return repeatRequest{}
	}
	nodes := slices.DeleteFunc(slices.Clone(r.Nodes), func(node string) bool { return !r.TakesPart(node) })
	return repeatRequest{Steps: steps, Nodes: nodes}
}

// newEarlyRepeatRequest is like newRepeatRequest for a prelude, in which the other nodes may lag behind.
func newEarlyRepeatRequest(r *rollout.Rollout, scope []string) repeatRequest {
	q := newRepeatRequest(r, scope)
	if len(q.Steps) > 0 {
		q.Set, q.Version = r.Subject.Name(), r.To
	}
	return q
}

// replacedSteps is a node's response to a repeatRequest.
type replacedSteps struct {
	// Unstarted lists the steps that the node has not run since it replaced them.
	Unstarted []string `json:"unstarted,omitempty"`
	// Now is the node's time in Unix microseconds. It is 0 if the node has not replaced the steps.
	Now int64 `json:"now,omitempty"`
}

// awaitReplacedSteps waits until all nodes have the new commands of some steps, and the view of this node shows none of
// the runs with the old commands.
func (d *driver) awaitReplacedSteps(ctx context.Context, q repeatRequest) (cluster.ChangedSteps, error) {
	down := d.members(d.view()).down
	nodes := slices.DeleteFunc(slices.Clone(q.Nodes), func(node string) bool { return slices.Contains(down, node) })
	responses, failures := peercall.CallAll(ctx, d.peerClient, nodes, stepsPath, d.awaitLocalReplacement, q)
	for _, node := range nodes {
		if err := failures[node]; err != nil {
			return cluster.ChangedSteps{}, fmt.Errorf("ask %s whether it has changed %s: %w", node, listNames(q.Steps), err)
		}
		response := responses[node]
		if response.Now == 0 {
			return cluster.ChangedSteps{}, fmt.Errorf("%s has not changed %s", node, listNames(q.Steps))
		}
		d.waitWhile(ctx, func(v *cluster.View) bool { return response.isAheadOf(v, d.identifier(node)) })
	}
	return cluster.ChangedSteps{Names: parseNames(q.Steps), Nodes: nodes}, ctx.Err()
}

// isAheadOf reports whether a view still shows a run that the responding node has discarded with the old command.
func (r replacedSteps) isAheadOf(v *cluster.View, identifier string) bool {
	return slices.ContainsFunc(listStepRuns(v, r.Unstarted), func(run rollout.StepRun) bool {
		return run.Node == identifier && int64(v.Process(run.Step).At(identifier).Start*1e6) < r.Now
	})
}

// awaitLocalReplacement waits until this node has replaced the steps of a request.
func (d *driver) awaitLocalReplacement(ctx context.Context, q repeatRequest) (response replacedSteps) {
	steps := parseNames(q.Steps)
	d.waitWhile(ctx, func(*cluster.View) bool { return q.Set != "" && !d.hasReplaced(q, steps) })
	if ctx.Err() != nil {
		return replacedSteps{}
	}
	response.Now = time.Now().UnixMicro()
	for _, name := range steps {
		if p, err := d.deps.Supervisor.Process(name); err != nil || p.Info.Start.IsZero() {
			response.Unstarted = append(response.Unstarted, fullName(name))
		}
	}
	return response
}

// hasReplaced reports whether this node has loaded the version of a request, and none of the steps awaits its update.
func (d *driver) hasReplaced(q repeatRequest, steps []process.Namespec) bool {
	exists := func(step process.Namespec) bool {
		_, err := d.deps.Supervisor.Process(step)
		return err == nil
	}
	if !slices.ContainsFunc(steps, exists) {
		return true // This node has no old command that could run.
	}
	if s, isKnown := d.kinds[rollout.Set].(*sets); !isKnown || !s.hasLoaded(q.Set, q.Version) {
		return false
	}
	hasStep := func(group string) bool {
		return slices.ContainsFunc(steps, func(step process.Namespec) bool { return step.Group == group })
	}
	planned, err := d.deps.Supervisor.PlanGroups(d.deps.Supervisor.Loaded(), hasStep)
	return err == nil && !slices.ContainsFunc(planned, func(p supervisor.Planned) bool {
		return slices.Contains(steps, p.Namespec) && slices.Contains(p.Options, commandOption)
	})
}

// skipChangedSteps has the Master stop the changed steps of a roll-out, before this node restores their earlier
// commands. A failure is only logged, because nothing may hold up a rollback.
func (d *driver) skipChangedSteps(ctx context.Context, r *rollout.Rollout) {
	if len(r.ChangedSteps) == 0 {
		return
	}
	steps := slices.Clone(r.ChangedSteps)
	if r.To.Restores != 0 { // The earlier set has run with these commands.
		for i := range steps {
			steps[i].HadSucceeded = true
		}
	}
	if _, err := d.requestStarts(ctx, startRequest{Skip: steps}); err != nil && ctx.Err() == nil {
		d.deps.Log.Warn("the Master did not restore the state of the changed steps", "error", err)
	}
}

func newSkipRequest(steps []rollout.ChangedStep) (request cluster.SkipSteps) {
	for _, step := range steps {
		name := process.ParseNamespec(step.Name)
		request.Names = append(request.Names, name)
		if step.HadSucceeded {
			request.Succeeded = append(request.Succeeded, name)
		}
	}
	return request
}

func parseNames(names []string) (parsed []process.Namespec) {
	for _, name := range names {
		parsed = append(parsed, process.ParseNamespec(name))
	}
	return parsed
}
