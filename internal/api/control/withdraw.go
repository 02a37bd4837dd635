package control

import (
	"context"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// withdrawStarts sends a stop to the cluster for the named processes that are down and have a pending start, which
// Supervisor's methods would leave alone. It must precede the other stops, because the end of a step lets the next
// process start. The word "all" selects no such process, because it means those that run on one node.
func (o *operation) withdrawStarts(ctx context.Context, words []string) error {
	names := o.locations.Names(func(l Location) bool {
		isNamed := func(word string) bool { return word != "all" && Selects(word, shortName(l.Group, l.Name)) }
		return l.IsPending && len(l.Running) == 0 && slices.ContainsFunc(words, isNamed)
	})
	if len(names) > 0 && o.isOnOneNode() {
		local, err := localNames(ctx, o.runner.Call, o.node)
		if err != nil {
			return err
		}
		names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(local, name) })
	}
	byGroup := map[string][]string{}
	for _, name := range names {
		group := process.ParseNamespec(name).Group
		byGroup[group] = append(byGroup[group], name)
	}
	o.withdrawals = map[string]rpc.Fault{}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		if err := o.withdrawInGroup(ctx, byGroup[group]); err != nil {
			return err
		}
	}
	return nil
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
		o.withdrawals[name] = result
	}
	// The cluster has a result only for a process that it has refused, or that had started meanwhile.
	for _, e := range events {
		if e.IsFailure() {
			o.withdrawals[e.Name] = *e.Fault()
		}
	}
	return nil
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
