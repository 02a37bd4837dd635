package control

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// Without a majority, the cluster runs no sequence for an application that has a program with the policy QUORUM. An
// operation then starts the processes itself, and does not halt at a failure. It must therefore refuse in advance if it
// would start a process after a required one that cannot get its lease.

// refuseWithoutMajority reports the groups among words that must not be started or restarted, and returns the other
// words. Single processes, "all" and chosen nodes bypass the start sequence, so they are never refused.
func (o *operation) refuseWithoutMajority(ctx context.Context, verb ops.Verb, words []string) ([]string, error) {
	if verb != ops.Start && verb != ops.Restart || o.isOnOneNode() {
		return words, nil
	}
	var admitted []string
	for _, word := range words {
		blocker, err := o.findBlocker(ctx, verb, word)
		if err != nil {
			return nil, err
		}
		if blocker == "" {
			admitted = append(admitted, word)
			continue
		}
		l := o.locations[blocker]
		text := fmt.Sprintf("%s; later programs require this one, so nothing of %s was stopped or started",
			l.NoMajority, l.Group)
		o.emit(ops.Event{Kind: ops.EventRejected, Verb: ops.Start, Name: blocker, Status: rpc.Failed, Text: text})
	}
	return admitted, nil
}

// findBlocker returns a required process that lacks a majority, if the verb would start a later process of the group
// that word selects. Otherwise it returns "".
func (o *operation) findBlocker(ctx context.Context, verb ops.Verb, word string) (string, error) {
	if word == "all" || !IsSelection(word) {
		return "", nil
	}
	candidates := slices.DeleteFunc(o.locations.selectedBy(word), func(name string) bool {
		l := o.locations[name]
		return l.NoMajority == "" || l.StartSequence <= 0 || l.IsJob
	})
	if len(candidates) == 0 {
		return "", nil
	}
	starts, err := o.listStarts(ctx, verb, word)
	if err != nil {
		return "", err
	}
	for _, name := range candidates {
		isLater := func(r route) bool { return o.sequenceOf(r) > o.locations[name].StartSequence }
		if slices.ContainsFunc(starts, isLater) && o.lacksLease(ctx, verb, name, starts) {
			return name, nil
		}
	}
	return "", nil
}

// listStarts returns the routes of the processes that a start or a restart of "group:*" would start.
func (o *operation) listStarts(ctx context.Context, verb ops.Verb, word string) ([]route, error) {
	a := startAction
	if verb == ops.Restart {
		_, a = restartActions()
	}
	local, err := LocalMembers(ctx, o.runner.Call, o.node, word, o.replicas)
	if err != nil {
		return nil, err
	}
	managed := map[string]route{}
	for _, name := range o.locations.selectedBy(word) {
		managed[name] = o.routeOf(a, name)
	}
	return slices.DeleteFunc(o.selectMembers(a, local, managed), func(r route) bool {
		isUp := len(o.locations[r.name].Running) > 0
		isSkipped := verb == ops.Start && isUp || o.request.IsRolling && !isUp
		return isSkipped || r.rejection != "" || o.isUnnamedJob(r.name)
	}), nil
}

// lacksLease reports whether a process for which the server has no majority would be down after the given starts.
func (o *operation) lacksLease(ctx context.Context, verb ops.Verb, name string, starts []route) bool {
	l := o.locations[name]
	if verb == ops.Start && l.IsAtRest { // The process is a step that has finished.
		return false
	}
	if i := slices.IndexFunc(starts, func(r route) bool { return r.name == name }); i >= 0 {
		r := starts[i]
		isStartedByServer := r.node == "" || r.viaMaster || r.needsSteps
		return isStartedByServer || !o.hasMajorityOn(ctx, r.node, name)
	}
	if len(l.Running) == 0 {
		return l.IsDesired
	}
	// A process that waits for its lease is STARTING. One that is RUNNING has a lease, or a user has seized it.
	node := ""
	if l.IsRemote() {
		node = l.Running[0]
	}
	var info processInfo
	err := o.runner.Call(ctx, node, "supervisor.getProcessInfo", &info, name)
	return err != nil || process.State(info.State) != process.Running
}

// hasMajorityOn reports whether another node can get the lease of a process. Across a cut link, it may reach voters
// that the server does not reach.
func (o *operation) hasMajorityOn(ctx context.Context, node, name string) bool {
	var list []Location
	err := o.runner.Call(ctx, node, "ops.locate", &list)
	return err == nil && NewLocations(list)[name].NoMajority == ""
}
