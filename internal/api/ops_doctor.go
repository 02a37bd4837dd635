package api

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

func problemRank(p ops.Problem) int {
	return doctor.Rank(doctor.Severity(p.Severity), doctor.Check(p.Check))
}

var mergedMember = rpc.Param{
	Name: "merged",
	Kind: rpc.Boolean,
	Doc:  "cover all nodes, and name the node in the text of another host's problem",
}

func (o *operations) doctorMethod() rpc.Method {
	return rpc.Method{
		Name:   "ops.doctor",
		Doc:    "List current and imminent problems, and how to fix them.",
		Access: rpc.Read,
		Params: param.Options(nodesMember, mergedMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the problems, errors first", Type: []ops.Problem(nil)},
		Fn:     o.listProblems,
	}
}

// listProblems implements ops.doctor. It returns the problems of the cluster, and the selected nodes' own problems.
// A node that does not answer is reported as a problem, and one that returns a fault is skipped. The method fails if
// the call fails on every node.
func (o *operations) listProblems(ctx context.Context, a rpc.Args) (_ any, err error) {
	self := o.history.Node()
	targets := []topology.Target{{Name: self}}
	names, isMerged := param.Option[[]any](a, nodesMember.Name), param.Option[bool](a, mergedMember.Name)
	if isMerged && len(names) == 0 {
		names = []any{"all"}
	}
	if len(names) > 0 {
		targets, err = o.nodes.ResolveTargets(names)
		if err != nil {
			return nil, err
		}
	}
	list := o.examine(ctx)
	unlisted := make([][]ops.Problem, len(targets))
	errs := make([]error, len(targets))
	var all sync.WaitGroup
	for i, t := range targets {
		all.Go(func() { unlisted[i], errs[i] = o.unlistedProblems(ctx, t, list) })
	}
	all.Wait()
	if len(errs) > 0 && !slices.Contains(errs, nil) {
		if fault, ok := errors.AsType[*rpc.Fault](errs[0]); ok {
			return nil, fault
		}
		return nil, &rpc.Fault{Code: rpc.Failed, Text: errs[0].Error()}
	}
	isSelected := map[string]bool{}
	for i, t := range targets {
		isSelected[t.Name] = errs[i] == nil
	}
	found := []ops.Problem{}
	for _, p := range list.Problems {
		if p.ConcernsCluster() || isSelected[p.Node] {
			found = append(found, listing.Problem(p))
		}
	}
	for _, problems := range unlisted {
		isKnown := func(p ops.Problem) bool {
			return slices.ContainsFunc(found, func(other ops.Problem) bool { return other.Key == p.Key })
		}
		found = append(found, slices.DeleteFunc(problems, isKnown)...)
	}
	for i, p := range found {
		if isMerged && p.Node != self && !p.IsClusterWide {
			found[i].Problem = "on " + p.Node + ", " + p.Problem
		}
	}
	found = append(found, describeUnanswered(o.scheduler.View(), targets, errs, found)...)
	slices.SortStableFunc(found, func(a, b ops.Problem) int { return cmp.Compare(problemRank(a), problemRank(b)) })
	return found, ctx.Err()
}

// describeUnanswered returns a problem for each node that has not answered, unless it has announced a shutdown, or the
// cluster or one of the known problems already counts it as unreachable. errs has the result of the call for each
// target. An RPC fault counts as a response.
func describeUnanswered(v *cluster.View, targets []topology.Target, errs []error, known []ops.Problem) (found []ops.Problem) {
	for i, t := range targets {
		n := v.Instance(t.Identifier)
		isShuttingDown := n != nil && (n.Shutdown != nil || n.DownReason.IsPlanned())
		if errs[i] == nil || isShuttingDown {
			continue
		}
		_, isFault := errors.AsType[*rpc.Fault](errs[i])
		saysUnreachable := func(p ops.Problem) bool {
			isLost := p.Check == string(doctor.Lost) && p.Severity == string(doctor.Error) // A flapping node has a warning.
			return p.Name == t.Name && (isLost || p.Check == string(doctor.Ports))
		}
		if !isFault && t.Problem == "" && !slices.ContainsFunc(known, saysUnreachable) {
			found = append(found, listing.Problem(doctor.Unanswered(t.Name, errs[i])))
		}
	}
	return found
}

// unlistedProblems returns the problems of a node that the list may lack, for example because its report has not
// arrived. It fails if the node does not admit the caller, on whose behalf the list was not collected.
func (o *operations) unlistedProblems(
	ctx context.Context, t topology.Target, list doctor.List,
) (found []ops.Problem, err error) {
	isUnknown := slices.Contains(list.Unknown, t.Name)
	switch {
	case t.Name == o.history.Node():
		unfinished := doctor.Unfinished(t.Name)
		isListed := slices.ContainsFunc(list.Problems, func(p doctor.Problem) bool { return p.Key() == unfinished.Key() })
		if isUnknown && !isListed {
			found = append(found, listing.Problem(unfinished))
		}
		return found, nil
	case !isUnknown:
		_, err = o.nodes.CallOn(ctx, t, "ops.info", nil)
		return nil, err
	}
	value, err := o.nodes.CallOn(ctx, t, "ops.doctor", []any{rpc.Map{}})
	if err == nil {
		err = rpc.Assign(&found, value)
	}
	return found, err
}
