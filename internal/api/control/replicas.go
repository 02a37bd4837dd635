package control

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// replicaResult is the result of an action on one replica. The replica is described as it was before the action.
type replicaResult struct {
	Replica
	code    int
	text    string
	warning string
}

// sharesRequest reports whether the replicas of next join the request for those of first. The request for "all"
// concerns only one node, so no other name joins it.
func (o *operation) sharesRequest(a action, first, next string) bool {
	return first != "all" && o.replicas.Has(next) && !(a.followsStop && o.takesTurns(next))
}

// actWithReplicas performs an action on the replicas that words select, and on the other processes of the groups
// among the words.
func (o *operation) actWithReplicas(ctx context.Context, a action, words []string) error {
	words, err := o.runStepsOf(ctx, a, words)
	if err != nil || len(words) == 0 {
		return err
	}
	a.isInTurn = a.followsStop && slices.ContainsFunc(words, o.isInNamedApplication)
	var results []replicaResult
	var replicasErr, othersErr error
	var request sync.WaitGroup
	if !a.precedesStart {
		var selected []Replica
		for _, word := range words {
			selected = append(selected, o.requireReplicas(a, word)...)
		}
		selected = slices.DeleteFunc(selected, func(r Replica) bool { return o.isLeftOut(a, r.Namespec()) })
		if a.followsStop && slices.ContainsFunc(selected, o.isLeftByRestart) {
			selected = slices.DeleteFunc(selected, o.isLeftByRestart)
			request.Go(func() { results, replicasErr = o.actOnSome(ctx, a, selected) })
		} else {
			request.Go(func() { results, replicasErr = o.actOnReplicas(ctx, a, o.node, words, selected) })
		}
	}
	// Replicas and other processes start side by side, because either may wait for the other.
	if !a.startsProcess {
		request.Wait()
	}
	for _, word := range words {
		if IsSelection(word) && !o.selectsOnlyReplicas(word) && !o.awaitsSteps(a, word) && othersErr == nil {
			othersErr = o.actOnSelection(ctx, a, word)
		}
	}
	request.Wait()
	return cmp.Or(o.reportReplicas(a, words, results, replicasErr), othersErr)
}

// actOnReplicas performs an action on the selected replicas, which the words name. It reports nothing.
func (o *operation) actOnReplicas(
	ctx context.Context, a action, node string, words []string, selected []Replica,
) ([]replicaResult, error) {
	isLocal := node != "" || o.request.IsLocal || words[0] == "all"
	if a.replicasMethod == "" || isLocal && len(selected) == 0 {
		return o.callHolders(ctx, a, selected)
	}
	var names []string
	switch {
	case isLocal:
		for _, r := range selected {
			names = append(names, r.Namespec())
		}
	case a.startsProcess && !a.isInTurn: // A restart in turn skips the manual tasks itself.
		names = o.namesToStart(words)
	default:
		names = words
	}
	if len(names) == 0 {
		return nil, nil
	}
	options := rpc.Map{{Name: "names", Value: names}, {Name: "here", Value: isLocal}}
	if a.isInTurn {
		options = append(options, rpc.Member{Name: "in_turn", Value: true})
	}
	if o.request.Soak != 0 && slices.ContainsFunc(selected, isService) { // A soak implies in_turn.
		options = append(options, rpc.Member{Name: "soak", Value: o.request.Soak})
	}
	if (a.isInTurn || a.followsStop) && o.request.IsForced {
		options = append(options, rpc.Member{Name: "force", Value: true})
	}
	var outcomes []processResult
	if err := o.runner.Call(ctx, node, a.replicasMethod, &outcomes, options); err != nil {
		return nil, err
	}
	var results []replicaResult
	var jobsToRun []Replica
	for _, outcome := range outcomes {
		result := newReplicaResult(outcome, selected)
		isResumed := result.code == rpc.Success || result.code == rpc.AlreadyStarted
		switch {
		case !a.startsProcess || !result.Program.IsJob || !isResumed:
		case slices.ContainsFunc(words, result.isNamedBy) && !o.isUnnamedJob(result.Namespec()):
			jobsToRun = append(jobsToRun, result.Replica)
			continue
		default:
			result.code = rpc.Success
			result.text = "OK; schedule resumed"
		}
		results = append(results, result)
	}
	runs, err := o.callHolders(ctx, a, jobsToRun)
	return append(results, runs...), err
}

// actOnSome is like actOnListed for the replicas of several programs, on which it acts side by side.
func (o *operation) actOnSome(ctx context.Context, a action, replicas []Replica) ([]replicaResult, error) {
	var byProgram [][]Replica
	for i, r := range replicas {
		if i == 0 || r.Program.Namespec() != replicas[i-1].Program.Namespec() {
			byProgram = append(byProgram, nil)
		}
		byProgram[len(byProgram)-1] = append(byProgram[len(byProgram)-1], r)
	}
	results := make([][]replicaResult, len(byProgram))
	errs := make([]error, len(byProgram))
	InParallel(len(byProgram), func(i int) { results[i], errs[i] = o.actOnListed(ctx, a, byProgram[i]) })
	return slices.Concat(results...), cmp.Or(errs...)
}

// actOnListed performs an action on some replicas of one program, and on no others.
func (o *operation) actOnListed(ctx context.Context, a action, replicas []Replica) ([]replicaResult, error) {
	if !replicas[0].Program.IsOnAllNodes {
		var names []string
		for _, r := range replicas {
			names = append(names, r.Namespec())
		}
		return o.actOnReplicas(ctx, a, o.node, names, replicas)
	}
	// The processes of replicas=all share one name, so each node gets its own request, until one has failed.
	var all []replicaResult
	for _, r := range replicas {
		if r.Node == "" {
			continue
		}
		results, err := o.actOnReplicas(ctx, a, r.Node, []string{r.Namespec()}, []Replica{r})
		all = append(all, results...)
		if err != nil || slices.ContainsFunc(results, func(r replicaResult) bool { return r.code != rpc.Success }) {
			return all, err
		}
	}
	return all, nil
}

// newReplicaResult converts an element of the result of an action's replicasMethod.
func newReplicaResult(outcome processResult, selected []Replica) replicaResult {
	group, name, node := outcome.Group, outcome.Name, outcome.Node
	result := replicaResult{code: outcome.Status, text: outcome.Description, warning: outcome.Warning}
	i := slices.IndexFunc(selected, func(r Replica) bool {
		return r.Name == name && r.Program.Group == group && (!r.Program.IsOnAllNodes || r.Node == node)
	})
	if i >= 0 {
		result.Replica = selected[i]
	} else { // The replica was added while the command ran.
		result.Replica = Replica{Name: name, Program: &Program{Group: group}}
	}
	result.Node = cmp.Or(result.Node, node)
	// The scheduler's faults have the form "CODE: name: reason", and front ends expect a hint after a semicolon.
	_, reason, _ := strings.Cut(result.text, result.Namespec()+": ")
	switch result.code {
	case rpc.AbnormalTermination:
		result.text = ops.WithHint(rpc.NewFault(result.code, result.Namespec()).Text, reason)
	case rpc.StillRunning:
		result.code = ops.StatusIncomplete
		result.text = reason
	}
	return result
}

// callHolders calls the action's method for one process on the node of each replica.
func (o *operation) callHolders(ctx context.Context, a action, replicas []Replica) ([]replicaResult, error) {
	results := make([]replicaResult, len(replicas))
	errs := make([]error, len(replicas))
	InParallel(len(replicas), func(i int) {
		r := replicas[i]
		fault := rpc.Fault{Code: ops.StatusIncomplete, Text: "it has no node: " + r.Reason}
		if r.Node != "" {
			fault, errs[i] = o.callMethod(ctx, a, o.routeTo(r))
		}
		results[i] = replicaResult{Replica: r, code: fault.Code, text: fault.Text}
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return results, nil
}

// reportReplicas reports the results and the error of actOnReplicas. Like Supervisor's methods for a group, it
// omits the members of a group for which there was nothing to do.
func (o *operation) reportReplicas(a action, words []string, results []replicaResult, err error) error {
	for _, r := range results {
		isIdle := r.code == rpc.NotRunning || r.code == rpc.AlreadyStarted || r.Node == "" && a.replicasMethod == ""
		if isIdle && !slices.ContainsFunc(words, r.isNamedBy) {
			continue
		}
		o.reportWhenUnblocked(a, r.Namespec(), r.code, r.text, func(status int, text string) {
			if a.followsStop && status == rpc.Success && r.PID != 0 {
				o.report(stopAction, r.Label(), rpc.Success, "OK")
			}
			o.report(a, r.Label(), status, text)
		})
		if r.warning != "" {
			o.emit(ops.Event{Kind: ops.EventWarning, Status: rpc.Success, Text: "warning: " + r.warning})
		}
	}
	if faultCode(err) != 0 {
		o.report(a, strings.Join(words, " "), ops.StatusIncomplete, faultReason(err))
		return nil
	}
	return err
}

// routeTo returns the route to the node that holds a replica.
func (o *operation) routeTo(r Replica) route {
	if r.IsLocal() {
		return route{name: r.Namespec(), node: o.node}
	}
	return route{name: r.Namespec(), node: r.Node}
}

// requireReplicas returns the replicas that a word selects, and says so if the name of a replica or a program selects
// nothing.
func (o *operation) requireReplicas(a action, word string) []Replica {
	found, isKnown := o.replicas.Find(word)
	if o.isOnOneNode() {
		found, _ = o.replicas.FindLocal(word, o.isOneOfMany)
	}
	if a.startsProcess {
		found = o.withoutTasks(word, found)
	}
	switch {
	case !isKnown, len(found) > 0, IsSelection(word):
	case !o.isOnOneNode():
		o.notef("%s has no replicas", word)
	case o.isOneOfMany:
		o.notef("%s: skipped (not on this node)", word)
	default:
		o.reject(a, route{name: word, rejection: "not on this node; leave out --nodes"})
	}
	return found
}
