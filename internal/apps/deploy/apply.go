package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// setPlan is the plan for applying a configuration set, after all nodes have checked the set.
type setPlan struct {
	ops.SetPlan
	order    rollout.Request
	proposal cluster.ReplicaProposal
	// endOffer stops serving the set's files to other nodes.
	endOffer func()
}

// PlanSet implements methods.Rollouts.
func (p *Part) PlanSet(ctx context.Context, q methods.SetRequest) (ops.SetPlan, error) {
	plan, err := p.planSet(ctx, q)
	plan.endOffer()
	return plan.SetPlan, err
}

// ApplySet implements methods.Rollouts.
func (p *Part) ApplySet(ctx context.Context, q methods.SetRequest) (ops.Rollout, error) {
	plan, err := p.planSet(ctx, q)
	switch {
	case err != nil:
	case q.Plan != "" && q.Plan != plan.ID:
		err = asFault(rollout.ErrStalePlan)
	case len(plan.Errors) > 0:
		err = faults.Sensitive(ctx, rpc.Failed, strings.Join(plan.Errors, "\n"),
			"the set has errors and was not applied; supervisorctl apply --plan lists them")
	case plan.New || plan.Ends != "":
		var r rollout.Rollout
		r, err = p.submitToMaster(ctx, beginRequest{
			Order:    plan.order,
			Epoch:    plan.Epoch,
			Abort:    plan.Ends != "",
			Proposal: plan.proposal,
		})
		if err == nil {
			p.holdUntilPrepared(r, plan.endOffer)
			return methods.RolloutOf(r), nil
		}
	}
	plan.endOffer()
	return ops.Rollout{}, err
}

// planSet checks a set on all nodes and returns what applying it would change. A request without files is a
// rollback: it aborts the set's running roll-out, or else restores an earlier version. The caller must call
// plan.endOffer, even after an error.
func (p *Part) planSet(ctx context.Context, q methods.SetRequest) (plan setPlan, err error) {
	subject := rollout.NewSubject(rollout.Set, q.Name)
	c := p.collectStatus(ctx)
	plan.endOffer, plan.Epoch = func() {}, rollout.Epoch(c.rollouts, subject)
	plan.ID = fmt.Sprint(plan.Epoch)
	if busy, ok := errors.AsType[*rollout.BusyError](rollout.CheckBusy(c.rollouts, subject)); ok {
		if q.Files != nil || busy.Subject != subject {
			return plan, asFault(busy)
		}
		plan.order = rollout.Request{Subject: subject, By: caller.From(ctx)}
		plan.Ends = busy.Error()
		plan.ID += "-running"
		return plan, nil
	}
	set, version := files(q.Files), rollout.Version{}
	if set == nil {
		v, err := c.earlierVersion(subject, q.RollbackTo)
		if err != nil {
			return plan, err
		}
		set, err = p.sets.fetchFiles(ctx, subject, v.Sum, "")
		if err != nil {
			return plan, failedFault("%s: %v", subject.Title(v), err)
		}
		version.Restores = v.Number
		version.Replaces = v.Replaces
	}
	plan.endOffer, plan.Sum = p.sets.offer(set), set.sum()
	version.Sum = plan.Sum
	t, err := p.preflightCluster(ctx, c, preflightRequest{
		Subject: subject,
		Version: version,
		Source:  p.deps.NodeName,
	}, q.RolloutOptions)
	if err != nil {
		return plan, err
	}
	var rules []ruleChange
	var limits []config.NodeSelector
	for _, node := range slices.Sorted(maps.Keys(t.preflights)) {
		s, has := t.preflights[node], c.nodes[node]
		plan.Nodes = append(plan.Nodes, ops.NodePlan{Node: node, Steps: s.Steps})
		plan.New = plan.New || has.Inventories[subject].InUse().Sum != plan.Sum || has.Differs[subject] != "" ||
			len(s.Steps)+len(s.Rules) > 0
		rules = append(rules, s.Rules...)
		if limits == nil { // All nodes report the same limits.
			limits = s.Limits
		}
	}
	plan.New = plan.New || t.hasProcessesToStart(p.view())
	plan.Rules, t.Starts = mergeRules(rules)
	if _, takesPart := t.preflights[c.master]; !takesPart && len(rules) > 0 {
		t.warnings.add(c.master,
			"the Master is left out of the roll-out, so it will not apply these rules: set fleet=true there")
	}
	t.refuseNewTypos(c)
	if q.Files != nil {
		t.refuseNewUnplacedJobs(c, p.view())
		t.planSetMigrations(c, p.deps.Scheduler.View(), p.sets.findEditedMigrations(ctx, c.rollouts, subject, set), q.Force)
	}
	plan.order, plan.Errors, plan.Warnings = t.Request, t.errors.lines(), t.warnings.lines()
	counts, pending := t.DescribeReplicas()
	plan.proposal = t.proposal
	plan.Replicas = counts
	plan.Migrations = t.DescribeMigrations()
	plan.Overrides = t.describeOverrides(p.deps.Scheduler.View())
	for _, c := range t.CarriedStops {
		plan.StayStopped = append(plan.StayStopped, c.Program.String())
	}
	plan.HasUndefinedDependency, plan.DrainedNodes = t.hasUndefinedDependency, t.drainedNodes
	plan.Copies = listNewCopies(plan.Nodes, t.Replicas, rules)
	plan.Seconds = int(t.estimateDuration().Seconds())
	plan.Warnings = slices.Concat(plan.Warnings, pending, autostartWarnings(t.preflights))
	for _, problem := range config.UnmatchedSelectors(limits, c.names) {
		plan.Warnings = append(plan.Warnings, problem.String())
	}
	return plan, nil
}

// listNewCopies returns the processes that a set adds to every node of a cluster, unless it changes their count of
// replicas or the rules of their group. If only some nodes get a process, the user has chosen those nodes.
func listNewCopies(nodes []ops.NodePlan, replicas []cluster.ReplicaChange, rules []ruleChange) (names []string) {
	copies := map[string]int{}
	for _, node := range nodes {
		for _, step := range node.Steps {
			if isSection := strings.HasPrefix(step.Name, "["); step.Action == "add" && !isSection {
				copies[step.Name]++
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(copies)) {
		program := process.ParseNamespec(name)
		changesCount := func(c cluster.ReplicaChange) bool { return c.Program == program && c.DescribeCount() != "" }
		changesRules := func(c ruleChange) bool { return c.Application == program.Group }
		isOnEveryNode := len(nodes) > 1 && copies[name] == len(nodes)
		if isOnEveryNode && !slices.ContainsFunc(replicas, changesCount) && !slices.ContainsFunc(rules, changesRules) {
			names = append(names, name)
		}
	}
	return names
}

// estimateDuration returns the sum of the soaks that follow each other in the roll-out of a set. It leaves out the time
// that programs need to start and stop, which is not known in advance.
func (t *draftOrder) estimateDuration() time.Duration {
	soaks := 0
	for _, node := range t.Nodes {
		if t.preflights[node].WillSoak {
			soaks++
		}
	}
	switch width := max(1, t.Parallel); {
	case t.IsAllAtOnce:
		soaks = 1
	case soaks > 1: // The first node has its turn alone.
		soaks = 1 + (soaks-1+width-1)/width
	}
	if len(t.Starts) > 0 { // The Master starts new applications after the last turn.
		soaks++
	}
	return time.Duration(soaks) * t.Soak
}

// Fleet implements methods.Rollouts.
func (p *Part) Fleet(ctx context.Context) (f ops.FleetStatus) {
	c := p.collectStatus(ctx)
	subjects := []rollout.Subject{rollout.NewSubject(rollout.Set, rollout.MainSet)}
	newest := rollout.Rollout{}
	for _, r := range c.rollouts {
		if r.Subject.Kind() != rollout.Set {
			continue
		}
		if r.Subject != subjects[0] {
			subjects = append(subjects, r.Subject)
		}
		if newest.Phase == 0 || newest.Phase.Ended() && (r.ID.StartedAt > newest.ID.StartedAt || !r.Phase.Ended()) {
			newest = r
		}
	}
	f.Rollout = methods.RolloutOf(newest)
	nodes := slices.AppendSeq(slices.Collect(maps.Keys(c.nodes)), maps.Keys(c.unreachable))
	slices.Sort(nodes)
	for _, subject := range subjects {
		for _, node := range nodes {
			h := c.nodes[node].Inventories[subject]
			v := h.InUse()
			f.Nodes = append(f.Nodes, ops.NodeSet{
				Node:    node,
				Name:    subject.Name(),
				Set:     v.Number,
				Sum:     v.Sum,
				Since:   float64(h.Since),
				User:    v.User,
				Differs: c.describeSetDifference(node, subject),
			})
		}
	}
	return f
}

// describeSetDifference explains how a node differs from the last set that was fully rolled out. It returns ""
// if the node does not differ.
func (c clusterStatus) describeSetDifference(node string, subject rollout.Subject) string {
	r := rolloutFor(c.rollouts, subject)
	has := c.nodes[node]
	switch v := has.Inventories[subject].InUse(); {
	case errors.Is(c.unreachable[node], errForeignCluster):
		return errForeignCluster.Error()
	case c.unreachable[node] != nil:
		return describeNoResponse(c.unreachable[node])
	case has.NoSets != "":
		return has.NoSets
	case !v.Is(r.Complete()) && (r.Phase.Ended() || !v.Is(r.To)):
		return strings.TrimSuffix("it is behind "+subject.Title(r.Complete())+": "+has.Differs[subject], ": ")
	}
	return has.Differs[subject]
}
