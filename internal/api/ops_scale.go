package api

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

const (
	scaleMethod     = "ops.scale"
	rebalanceMethod = "ops.rebalance"
)

var countsMember = rpc.Param{
	Name: "counts",
	Kind: rpc.Array,
	Doc:  "the desired replica counts, such as shop:web=5 or shop:web=default",
}

func (o *operations) scaleMethod() rpc.Method {
	return rpc.Method{
		Name: scaleMethod,
		Doc: "Set the number of replicas of programs, and wait until they are RUNNING. " +
			"The new count is kept even if replicas fail.",
		Access: rpc.Act,
		Params: param.Options(countsMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the old and new count of each program", Type: []ops.ScaledProgram(nil)},
		Fn:     func(ctx context.Context, a rpc.Args) (any, error) { return o.scale(ctx, a) },
	}
}

func (o *operations) scale(ctx context.Context, a rpc.Args) ([]ops.ScaledProgram, error) {
	counts, err := parseCounts(a)
	if err != nil {
		return nil, err
	}
	for _, count := range counts {
		if !caller.From(ctx).MayAccessAll(count.Program.Group) {
			return nil, faults.OutOfScope(count.Program.Group + ":*")
		}
	}
	if o.nodes.HasHiddenNodes(ctx) {
		return topology.Delegate[[]ops.ScaledProgram](ctx, o.nodes, scaleMethod, a...)
	}
	result, err := o.scheduler.Ask(ctx, cluster.Scale{Counts: counts})
	if err != nil {
		return nil, err
	}
	var scaled []ops.ScaledProgram
	var failures []string
	for _, outcome := range result.([]cluster.ScaleOutcome) {
		name := outcome.Program.String()
		scaled = append(scaled, ops.ScaledProgram{Name: name, Before: outcome.Before, Count: outcome.Count})
		if len(outcome.Failures) > 0 {
			failures = append(failures, fmt.Sprintf("%s has %d of %d replicas RUNNING (%s)",
				name, outcome.Running, outcome.Count, summarizeReasons(outcome.Failures)))
		}
	}
	if failures != nil {
		return nil, rpc.NewFault(rpc.AbnormalTermination, strings.Join(failures, "; ")+"; the requested count is kept")
	}
	return scaled, nil
}

// parseCounts returns the value of countsMember. The scheduler checks the names and the range of the counts.
func parseCounts(a rpc.Args) (counts []cluster.ReplicaCount, err error) {
	for _, text := range param.OptionTexts(a, countsMember.Name) {
		at := strings.LastIndexByte(text, '=')
		value := text[at+1:]
		count, err := strconv.Atoi(value)
		if at < 1 || err != nil && value != "default" {
			return nil, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf(
				"%q is invalid: use PROGRAM=COUNT with a count from 0 to %d, or PROGRAM=default", text, process.MaxReplicas))
		}
		counts = append(counts, cluster.ReplicaCount{
			Program:   process.ParseNamespec(text[:at]),
			Count:     count,
			IsDefault: value == "default",
		})
	}
	if counts == nil {
		return nil, rpc.NewFault(rpc.IncorrectParameters, "the option counts is required, such as shop:web=5")
	}
	return counts, nil
}

// summarizeReasons says why the first few of some replicas do not run.
func summarizeReasons(replicas []cluster.ReplicaView) string {
	const limit = 3
	var reasons []string
	for _, r := range replicas[:min(limit, len(replicas))] {
		reasons = append(reasons, r.Name.Process+": "+r.Reason)
	}
	if len(replicas) > limit {
		reasons = append(reasons, fmt.Sprintf("and %d more", len(replicas)-limit))
	}
	return strings.Join(reasons, "; ")
}

func (o *operations) rebalanceMethod() rpc.Method {
	return rpc.Method{
		Name:   rebalanceMethod,
		Doc:    "Move replicas, one at a time, until their counts on the nodes differ by at most one.",
		Access: rpc.Act,
		Params: param.Options(applicationsMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the replicas that have moved", Type: []ops.ReplicaMove(nil)},
		Fn:     func(ctx context.Context, a rpc.Args) (any, error) { return o.rebalance(ctx, a) },
	}
}

func (o *operations) rebalance(ctx context.Context, a rpc.Args) ([]ops.ReplicaMove, error) {
	view, err := o.awaitReplicaView(ctx)
	if err != nil {
		return nil, err
	}
	moves := []ops.ReplicaMove{}
	names, err := applicationsToRebalance(view, caller.From(ctx), a)
	if err != nil || len(names) == 0 {
		return moves, err
	}
	if o.nodes.HasHiddenNodes(ctx) {
		return topology.Delegate[[]ops.ReplicaMove](ctx, o.nodes, rebalanceMethod, a...)
	}
	warnings := map[departure][]string{}
	for _, name := range names {
		if err := o.checkRebalanceKeepsData(ctx, view, name, warnings); err != nil {
			return moves, rpc.NewFault(rpc.Failed, "no replica was moved, because "+err.Error())
		}
	}
	result, err := o.scheduler.Ask(ctx, cluster.Rebalance{Applications: names})
	done, _ := result.([]cluster.ReplicaMove)
	pages := o.newPageWarner(o.scheduler.View())
	for _, move := range done {
		left := departure{app: move.Name.Group, node: move.From}
		if warning := pages.check(ctx, move.Name, move.To); warning != "" {
			warnings[left] = append(warnings[left], warning)
		}
		moves = append(moves, ops.ReplicaMove{Name: move.Name.String(), From: move.From, To: move.To, Warnings: warnings[left]})
		delete(warnings, left)
	}
	if err != nil && len(moves) > 0 {
		fault := rpc.AsFault(faults.From(err))
		err = &rpc.Fault{Code: fault.Code, Text: fmt.Sprintf("%s; replicas moved before that: %d", fault.Text, len(moves))}
	}
	return moves, err
}

// A departure names a node that replicas of an app leave.
type departure struct{ app, node string }

// checkRebalanceKeepsData returns an error if a node with too many replicas of an app has a guarded file of that app. It
// adds the other written files to warnings.
func (o *operations) checkRebalanceKeepsData(
	ctx context.Context, v *cluster.View, app string, warnings map[departure][]string,
) error {
	for _, p := range v.ProgramsOf(app) {
		if p.Definition.Version == 0 || p.Options.IsExclusive {
			continue
		}
		counts := map[string]int{}
		for _, r := range p.RegularReplicas() {
			if !r.IsStopped && r.Nick != "" {
				counts[r.Nick]++
			}
		}
		for _, nick := range slices.Sorted(maps.Keys(counts)) {
			hasTarget := slices.ContainsFunc(p.Offers, func(offer cluster.Offer) bool {
				n := v.Instance(offer.Identifier)
				return n != nil && n.Availability == cluster.Serving && counts[nick]-counts[n.Nick] > 1
			})
			if !hasTarget {
				continue
			}
			left, err := o.appData.CheckDeparture(ctx, app, nick, false)
			if err != nil {
				return err
			}
			warnings[departure{app: app, node: nick}] = left
		}
	}
	return nil
}

// applicationsToRebalance returns the applications that a call names, or else all that the caller may change.
func applicationsToRebalance(view *cluster.View, client caller.Caller, a rpc.Args) ([]string, error) {
	isForbidden := func(name string) bool { return !client.MayAccessAll(name) }
	names := applicationNames(a)
	if len(names) == 0 {
		return slices.DeleteFunc(listing.ReplicatedApplications(view), isForbidden), nil
	}
	if i := slices.IndexFunc(names, isForbidden); i >= 0 {
		return nil, faults.OutOfScope(names[i] + ":*")
	}
	return names, nil
}
