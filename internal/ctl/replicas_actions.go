package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// restartReplicasMethod restarts replicas in one request. A stop and a start would leave the replicas stopped for good
// if the client died in between.
const restartReplicasMethod = "ops.restart_replicas"

// replicaResult is the result of an action on one replica. The replica is described as it was before the action.
type replicaResult struct {
	replica
	code int
	text string
}

// actWithReplicas performs an action on the replicas that words select, and on the other processes of the groups
// among the words.
func (c *control) actWithReplicas(ctx context.Context, a action, words []string) error {
	var results []replicaResult
	var replicasErr, othersErr error
	var request sync.WaitGroup
	if !a.precedesStart {
		var selected []replica
		for _, word := range words {
			found, _ := c.requireReplicas(word)
			selected = append(selected, found...)
		}
		background := c.forNode(c.node)
		request.Go(func() { results, replicasErr = background.actOnReplicas(ctx, a, words, selected) })
	}
	// Replicas and other processes start side by side, because either may wait for the other.
	if !a.startsProcess {
		request.Wait()
	}
	for _, word := range words {
		if isSelection(word) && othersErr == nil {
			othersErr = c.actOnSelection(ctx, a, word)
		}
	}
	request.Wait()
	return cmp.Or(c.printReplicaResults(a, words, results, replicasErr), othersErr)
}

// actOnReplicas performs an action on the selected replicas, which the words name. It prints nothing.
func (c *control) actOnReplicas(
	ctx context.Context, a action, words []string, selected []replica,
) ([]replicaResult, error) {
	isLocal := c.node != "" || words[0] == "all"
	if a.replicasMethod == "" || isLocal && len(selected) == 0 {
		return c.callHolders(ctx, a, selected)
	}
	names := words
	if isLocal {
		names = nil
		for _, r := range selected {
			names = append(names, r.namespec())
		}
	}
	outcomes, err := c.callRecords(ctx, a.replicasMethod, controlOptions(names, isLocal))
	if err != nil {
		return nil, err
	}
	var results []replicaResult
	var jobsToRun []replica
	for _, outcome := range outcomes {
		result := newReplicaResult(outcome, selected)
		isResumed := result.code == rpc.Success || result.code == rpc.AlreadyStarted
		switch {
		case !a.startsProcess || !result.program.IsJob || !isResumed:
		case slices.ContainsFunc(words, result.isNamedBy) && !c.isUnnamedJob(result.namespec()):
			jobsToRun = append(jobsToRun, result.replica)
			continue
		default:
			result.code = rpc.Success
			result.text = "OK; schedule resumed"
		}
		results = append(results, result)
	}
	runs, err := c.callHolders(ctx, a, jobsToRun)
	return append(results, runs...), err
}

// controlOptions returns the options of an action's replicasMethod.
func controlOptions(names []string, isLocal bool) rpc.Map {
	return append(listOption("names", names), rpc.Member{Name: "here", Value: isLocal})
}

// newReplicaResult converts an element of the result of an action's replicasMethod.
func newReplicaResult(outcome record, selected []replica) replicaResult {
	group, name, node := outcome.text("group"), outcome.text("name"), outcome.text("node")
	result := replicaResult{code: outcome.number("status"), text: outcome.text("description")}
	i := slices.IndexFunc(selected, func(r replica) bool {
		return r.Name == name && r.program.Group == group && (!r.program.IsOnAllNodes || r.Node == node)
	})
	if i >= 0 {
		result.replica = selected[i]
	} else { // The replica was added while the command ran.
		result.replica = replica{Name: name, program: &replicatedProgram{Group: group}}
	}
	result.Node = cmp.Or(result.Node, node)
	// The scheduler's faults have the form "CODE: name: reason", and printResult expects a hint after a semicolon.
	_, reason, _ := strings.Cut(result.text, result.namespec()+": ")
	switch result.code {
	case rpc.AbnormalTermination:
		result.text = "; " + reason
	case rpc.StillRunning:
		result.code = codeUnreachable
		result.text = reason
	}
	return result
}

// callHolders calls the action's method for one process on the node of each replica.
func (c *control) callHolders(ctx context.Context, a action, replicas []replica) ([]replicaResult, error) {
	results := make([]replicaResult, len(replicas))
	errs := make([]error, len(replicas))
	inParallel(len(replicas), func(i int) {
		r := replicas[i]
		fault := rpc.Fault{Code: codeUnreachable, Text: "it has no node: " + r.Reason}
		if r.Node != "" {
			fault, errs[i] = c.callRoute(ctx, a, c.routeTo(r))
		}
		results[i] = replicaResult{replica: r, code: fault.Code, text: fault.Text}
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return results, nil
}

// printReplicaResults prints the results and the error of actOnReplicas. Like Supervisor's methods for a group, it
// omits the members of a group for which there was nothing to do.
func (c *control) printReplicaResults(a action, words []string, results []replicaResult, err error) error {
	for _, r := range results {
		isIdle := r.code == rpc.NotRunning || r.code == rpc.AlreadyStarted || r.Node == "" && a.replicasMethod == ""
		if isIdle && !slices.ContainsFunc(words, r.isNamedBy) {
			continue
		}
		if a.replicasMethod == restartReplicasMethod && r.code == rpc.Success && r.PID != 0 {
			c.printf("%s: %s", r.label(), stopAction.successText)
		}
		err = cmp.Or(err, c.printResult(a, r.label(), r.code, r.text))
	}
	if _, isFault := asFault(err); isFault {
		return c.printResult(a, strings.Join(words, " "), codeUnreachable, errorReason(err))
	}
	return err
}

// restartReplicasRolling restarts the running replicas that a word selects, one at a time. If a restart fails, it
// prints the failure and returns false.
func (c *control) restartReplicasRolling(ctx context.Context, word string) (done bool, err error) {
	_, restarting := restartActions()
	found, _ := c.requireReplicas(word)
	for _, r := range found {
		isUp := r.State == process.Running.String() || r.State == process.Starting.String()
		isUnnamedJob := r.program.IsJob && (isSelection(word) || c.isUnnamedJob(r.namespec()))
		if !isUp && !isUnnamedJob {
			if !isSelection(word) {
				c.printWithHint(r.label()+": ERROR (not running)", r.label(), r.Reason)
			}
			continue
		}
		target := c
		if r.program.IsOnAllNodes && len(r.program.Replicas) > 1 {
			target = c.forNode(r.Node)
		}
		name := []string{r.namespec()}
		results, err := target.actOnReplicas(ctx, restarting, name, []replica{r})
		hasFailed := err != nil || slices.ContainsFunc(results, func(r replicaResult) bool { return r.code != rpc.Success })
		err = c.printReplicaResults(restarting, name, results, err)
		if err != nil || hasFailed {
			return false, err
		}
	}
	return true, nil
}
