package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rpc"
)

// setPlan is a set that all nodes have checked.
type setPlan struct {
	api.SetPlan
	order    rollout.Order
	withdraw func() // ends the offer of its files
}

// PlanSet implements api.Rollouts.
func (p *Part) PlanSet(ctx context.Context, q api.SetRequest) (api.SetPlan, error) {
	plan, err := p.planSet(ctx, q)
	plan.withdraw()
	return plan.SetPlan, err
}

// ApplySet implements api.Rollouts.
func (p *Part) ApplySet(ctx context.Context, q api.SetRequest) (api.Rollout, error) {
	plan, err := p.planSet(ctx, q)
	switch {
	case err != nil:
	case q.Plan != "" && q.Plan != plan.ID:
		err = asFault(rollout.ErrOvertaken)
	case len(plan.Errors) > 0:
		err = api.SensitiveFault(ctx, rpc.Failed, strings.Join(plan.Errors, "\n"),
			"the set has errors and was not applied; supervisorctl apply --plan lists them")
	case plan.New || plan.Ends != "":
		var r rollout.Rollout
		r, err = p.begin(ctx, request{plan.order, plan.Epoch, plan.Ends != ""})
		if err == nil {
			p.holdUntilPrepared(r, plan.withdraw)
			return api.RolloutOf(r), nil
		}
	}
	plan.withdraw()
	return api.Rollout{}, err
}

func (p *Part) planSet(ctx context.Context, q api.SetRequest) (plan setPlan, err error) {
	subject := rollout.Of(rollout.Set, q.Name)
	c := p.census(ctx)
	plan.withdraw, plan.Epoch = func() {}, rollout.Epoch(c.rollouts, subject)
	plan.ID = fmt.Sprint(plan.Epoch)
	if busy, ok := errors.AsType[*rollout.BusyError](rollout.Busy(c.rollouts, subject)); ok {
		if q.Files != nil || busy.Subject != subject {
			return plan, asFault(busy)
		}
		plan.order, plan.Ends, plan.ID = rollout.Order{Subject: subject, By: caller.From(ctx)}, busy.Error(), plan.ID+
			"-running"
		return plan, nil
	}
	set, version := files(q.Files), rollout.Version{}
	if set == nil {
		v, err := c.earlier(subject, q.Back)
		if err != nil {
			return plan, err
		}
		set, err = p.sets.fetchFiles(ctx, subject, v.Sum, "")
		if err != nil {
			return plan, failure("%s: %v", subject.Title(v), err)
		}
		version.Restores = v.Number
		version.Replaces = v.Replaces
	}
	plan.withdraw, plan.Sum = p.sets.offer(set), set.sum()
	version.Sum = plan.Sum
	t, err := p.draft(ctx, c, question{Subject: subject, Version: version, Source: p.base.NodeName()}, q.RolloutOptions)
	if err != nil {
		return plan, err
	}
	var rules []ruleChange
	var limits []config.Limit
	for _, node := range slices.Sorted(maps.Keys(t.surveys)) {
		s, has := t.surveys[node], c.nodes[node]
		plan.Nodes = append(plan.Nodes, api.NodePlan{Node: node, Steps: s.Steps})
		plan.New = plan.New || has.Holdings[subject].InUse().Sum != plan.Sum || has.Differs[subject] != "" ||
			len(s.Steps)+len(s.Rules) > 0
		rules = append(rules, s.Rules...)
		if limits == nil { // all nodes see the same ones
			limits = s.Limits
		}
	}
	plan.New = plan.New || t.hasWorkLeft(p.view())
	plan.Rules, t.Starts = mergeRules(rules)
	if _, takes := t.surveys[c.master]; !takes && len(rules) > 0 {
		t.warnings.add(c.master, "the Master takes no part, so it will not act by these rules: set fleet=true there")
	}
	plan.order, plan.Errors, plan.Warnings = t.Order, t.errors.lines(), t.warnings.lines()
	plan.Warnings = append(plan.Warnings, autostartWarnings(t.surveys)...)
	for _, problem := range config.Unfit(limits, c.names) {
		plan.Warnings = append(plan.Warnings, problem.String())
	}
	return plan, nil
}

// Fleet implements api.Rollouts.
func (p *Part) Fleet(ctx context.Context) (f api.FleetStatus) {
	c := p.census(ctx)
	subjects := []rollout.Subject{rollout.Of(rollout.Set, rollout.MainSet)}
	newest := rollout.Rollout{}
	for _, r := range c.rollouts {
		if r.Subject.Kind() != rollout.Set {
			continue
		}
		if r.Subject != subjects[0] {
			subjects = append(subjects, r.Subject)
		}
		if newest.Phase == 0 || newest.Phase.Ended() && (r.ID.Began > newest.ID.Began || !r.Phase.Ended()) {
			newest = r
		}
	}
	f.Rollout = api.RolloutOf(newest)
	nodes := slices.AppendSeq(slices.Collect(maps.Keys(c.nodes)), maps.Keys(c.missing))
	slices.Sort(nodes)
	for _, subject := range subjects {
		for _, node := range nodes {
			h := c.nodes[node].Holdings[subject]
			v := h.InUse()
			f.Nodes = append(f.Nodes, api.NodeSet{
				Node:    node,
				Name:    subject.Name(),
				Set:     v.Number,
				Sum:     v.Sum,
				Since:   float64(h.Since),
				User:    v.User,
				Differs: c.differs(node, subject),
			})
		}
	}
	return f
}

// differs says how a node differs from the complete set, "" if it does not.
func (c census) differs(node string, subject rollout.Subject) string {
	r := latest(c.rollouts, subject)
	has := c.nodes[node]
	switch v := has.Holdings[subject].InUse(); {
	case errors.Is(c.missing[node], errStranger):
		return errStranger.Error()
	case c.missing[node] != nil:
		return "it does not answer: " + c.missing[node].Error()
	case has.NoSets != "":
		return has.NoSets
	case !v.Is(r.Complete()) && (r.Phase.Ended() || !v.Is(r.To)):
		return strings.TrimSuffix("it is behind "+subject.Title(r.Complete())+": "+has.Differs[subject], ": ")
	}
	return has.Differs[subject]
}
