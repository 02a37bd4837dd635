package control

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// withdrawStarts sends a stop to the cluster for the named processes that it would otherwise start later. Supervisor's
// methods would record no stop for them. It must precede the other stops, because the end of a step lets the next
// process start. The word "all" selects no such process, because it means those that run on one node.
func (o *operation) withdrawStarts(ctx context.Context, words []string) error {
	var names []string
	for _, word := range words {
		names = append(names, o.selectWithdrawals(word)...)
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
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
	o.withdrawn = names
	o.withdrawals = map[string]rpc.Fault{}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		if err := o.withdrawInGroup(ctx, byGroup[group]); err != nil {
			return err
		}
	}
	return nil
}

// selectWithdrawals returns the processes of one word whose stop has to go to the cluster.
func (o *operation) selectWithdrawals(word string) []string {
	if word == "all" {
		return nil
	}
	mayBeUpdate := o.mayBeginUpdate(word)
	// The stop of a whole application reaches the cluster anyway.
	isRecordedLater := IsSelection(word) && o.followsSequence(stopAction, word)
	needsWithdrawal := func(name string) bool {
		l := o.locations[name]
		switch {
		case l.awaitsStart():
			return true
		case mayBeUpdate, isRecordedLater, o.routeOf(stopAction, name).rejection != "":
			return false
		case len(l.Running) == 0:
			return l.IsDesired
		}
		// The cluster stops every copy, so the command must not be meant for only one node or one copy.
		isInReach := !o.isOnOneNode() || l.Running[0] == cmp.Or(o.node, l.Node)
		return l.IsInterrupted && len(l.Running) == 1 && isInReach
	}
	return slices.DeleteFunc(o.locations.selectedBy(word), func(name string) bool { return !needsWithdrawal(name) })
}

// mayBeginUpdate reports whether a word names a group that a user may be stopping only in order to update it, as
// Supervisor's client does. A program that had failed must start after that update. The result is false if the
// cluster was about to start a process of the group, because that stop must be recorded.
func (o *operation) mayBeginUpdate(word string) bool {
	willStart := func(name string) bool { return o.locations[name].IsPending || o.locations[name].IsInterrupted }
	isGroup := word != "all" && IsSelection(word) && !o.isInNamedApplication(word)
	return isGroup && !slices.ContainsFunc(o.locations.selectedBy(word), willStart)
}

// warnOfUnrecordedStops warns of the processes that should run, but were already down. The stop of "group:*" records no
// stop for them, because it may be the first half of an update.
func (o *operation) warnOfUnrecordedStops(words []string) {
	if o.isOnOneNode() {
		return
	}
	var names []string
	for _, word := range words {
		if o.mayBeginUpdate(word) {
			names = append(names, o.locations.selectedBy(word)...)
		}
	}
	names = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool {
		l := o.locations[name]
		return len(l.Running) > 0 || !l.IsDesired || o.hasWithdrawn(name)
	})
	if len(names) > 0 {
		o.warnf("the stop has skipped processes that were already down, so the cluster may start them again after an "+
			"update or a reboot; to keep them down, run: supervisorctl stop %s", strings.Join(names, " "))
	}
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
