package control

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// withScopeOfStop returns the context for the calls of a stop. The stop is meant for every copy of a process, unless the
// user has chosen nodes or "all".
func (o *operation) withScopeOfStop(ctx context.Context, words []string) context.Context {
	cmd := carrier.Command(ctx)
	cmd.IsForEveryCopy = !o.isOnOneNode() && !slices.Contains(words, "all")
	return carrier.With(ctx, cmd)
}

// withdrawStarts sends a stop to the cluster for the named processes whose stop Supervisor's methods would not record.
// It must precede the other stops, because the end of a step lets the next process start. The word "all" selects no such
// process, because it means those that run on one node.
func (o *operation) withdrawStarts(ctx context.Context, words []string) (err error) {
	var names, local []string
	listLocal := sync.OnceValue(func() []string {
		local, err = localNames(ctx, o.runner.Call, o.node)
		return local
	})
	isLocal := func(name string) bool { return slices.Contains(listLocal(), name) }
	for _, word := range words {
		names = append(names, o.selectWithdrawals(word, isLocal)...)
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if o.isOnOneNode() {
		names = slices.DeleteFunc(names, func(name string) bool { return !isLocal(name) })
	}
	if err != nil {
		return err
	}
	byGroup := map[string][]string{}
	for _, name := range names {
		group := process.ParseNamespec(name).Group
		byGroup[group] = append(byGroup[group], name)
	}
	o.withdrawn = names
	o.withdrawals = map[string]rpc.Fault{}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		if err := o.withdrawInGroup(ctx, byGroup[group]); err != nil {
			return err
		}
	}
	return nil
}

// selectWithdrawals returns the processes of one word whose stop has to go to the cluster. isLocal reports whether the
// node of the operation has a process.
func (o *operation) selectWithdrawals(word string, isLocal func(name string) bool) []string {
	if word == "all" {
		return nil
	}
	names := o.locations.selectedBy(word)
	// The stop of a whole application reaches the cluster anyway.
	isRecordedLater := IsSelection(word) && o.followsSequence(stopAction, word)
	// A node records the stop of its group by itself, in such a way that an update can undo it. That is not enough if the
	// cluster is about to start a member.
	willStart := func(name string) bool { return o.locations[name].IsPending || o.locations[name].IsInterrupted }
	isLeftToNode := IsSelection(word) && !o.isInNamedApplication(word) && !slices.ContainsFunc(names, willStart)
	needsWithdrawal := func(name string) bool {
		l := o.locations[name]
		switch {
		case l.awaitsStart():
			return true
		case isRecordedLater, o.routeOf(stopAction, name).rejection != "":
			return false
		case len(l.Running) == 0:
			// A second stop may be meant for more copies than the first, or last longer.
			isCovered := l.IsDesired || l.IsStoppedByUser && l.IsRuled
			return isCovered && !(isLeftToNode && isLocal(name))
		}
		// The cluster stops every copy, so the command must not be meant for only one node or one copy.
		isInReach := !o.isOnOneNode() || l.Running[0] == cmp.Or(o.node, l.Node)
		isOnSilentNode := l.IsRuled && slices.Contains(o.silentNodes, l.Running[0])
		return (l.IsInterrupted || isOnSilentNode) && len(l.Running) == 1 && isInReach
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !needsWithdrawal(name) })
}

// withdrawInGroup withdraws the starts of processes of one application, and adds the results to o.withdrawals.
func (o *operation) withdrawInGroup(ctx context.Context, names []string) error {
	var events []ops.Event
	err := o.runner.Call(ctx, "", ops.SequenceMethod, &events, ops.SequenceRequest{Verb: ops.Stop, Names: names})
	result := rpc.Fault{Code: rpc.Success}
	switch code := faultCode(err); {
	case err == nil:
	case code == 0:
		return err
	case code == rpc.Forbidden:
		result = *rpc.AsFault(err)
	default:
		result = rpc.Fault{Code: ops.StatusIncomplete, Text: "its start is still pending: " + faultReason(err)}
	}
	for _, name := range names {
		// Unless a start was under way, the result comes from Supervisor's method, which says "not running".
		switch l := o.locations[name]; {
		case l.awaitsStart():
			o.withdrawals[name] = result
		case result.Code == ops.StatusIncomplete:
			o.warnf("the cluster may start %s again: %s", name, faultReason(err))
		}
	}
	// The cluster has a result only for a process that it has refused, or that was up.
	for _, e := range events {
		o.withdrawals[e.Name] = *e.Fault()
	}
	return nil
}

// hasWithdrawn reports whether withdrawStarts has acted on a process that a word selects.
func (o *operation) hasWithdrawn(word string) bool {
	return slices.ContainsFunc(o.withdrawn, func(name string) bool { return Selects(word, name) })
}

// reportWithdrawals reports the results of withdrawStarts for the processes that a word selects, and whether there were
// any.
func (o *operation) reportWithdrawals(a action, word string) (hasReported bool) {
	for _, name := range slices.Sorted(maps.Keys(o.withdrawals)) {
		if result := o.withdrawals[name]; Selects(word, name) {
			o.report(a, name, result.Code, result.Text)
			delete(o.withdrawals, name)
			hasReported = true
		}
	}
	return hasReported
}
