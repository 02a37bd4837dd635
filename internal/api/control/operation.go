package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// operation is the part of a request that concerns one node.
type operation struct {
	runner  Runner
	request ops.Request
	verb    ops.Verb
	// node is the node that the user has chosen. It is empty for the server.
	node string
	// isOneOfMany is set if the request also runs on other nodes.
	isOneOfMany bool
	// merger is shared with the operations that run at the same time on other nodes. It may be nil.
	merger *sequenceMerger
	// elections is shared by all operations of the request.
	elections *ElectionWaiter

	selection
	locations Locations
	// movedTo has, by process, the nodes on which the process came up while a restart was stopping it.
	movedTo map[string][]string
	// denied lists the names for which the user lacks the permission. A restart does not try to start them.
	denied []string
	// restarted has the results of both halves of a restart if the cluster has carried it out as a whole, or is nil.
	restarted []ops.Event
	// withdrawals has, by process, the results of withdrawStarts that have not been reported yet.
	withdrawals map[string]rpc.Fault
	// withdrawn lists the processes for which withdrawStarts has sent a stop to the cluster.
	withdrawn []string
	// silentNodes lists the nodes that have not answered confirmLocations.
	silentNodes []string
	// startsAll is set if the operation starts or restarts all processes of its node at once.
	startsAll bool
	// stoppedMeanwhile lists the replicas that a user has stopped during the first half of "restart all".
	stoppedMeanwhile []string
	// stoppedEarly lists the runs that stopEarly has stopped.
	stoppedEarly []stopTarget
	// blocked lists the starts whose results have not been reported yet; see blockedstarts.go.
	blocked []blockedStart

	hasFailed bool
	// failures lists the names of the events that are failures.
	failures []string
	// observerErr is the first error of Runner.Observe.
	observerErr error
}

func (o *operation) run(ctx context.Context, verb ops.Verb, args []any) error {
	o.verb = verb
	names, err := o.resolve(ctx, verb)
	if err != nil {
		return err
	}
	if slices.Contains(names, "all") && !o.request.IsRolling {
		o.startsAll = verb == ops.Start || verb == ops.Restart
		tasks := slices.DeleteFunc(names, func(word string) bool { return !o.startsAll || !o.replicas.namesTask(word) })
		names = append([]string{"all"}, tasks...)
	}
	o.awaitLocations(ctx, verb, names)
	o.confirmLocations(ctx, names)
	if verb == ops.Start {
		o.awaitEndOfConflict(ctx, names)
		o.awaitSilentNodes(ctx, names)
	}
	if verb == ops.Stop {
		ctx = o.withScopeOfStop(ctx, names)
		if err := o.withdrawStarts(ctx, names); err != nil {
			return err
		}
	}
	names, err = o.refuseWithoutMajority(ctx, verb, names)
	if err != nil {
		return err
	}
	switch {
	case verb == ops.Stop:
		err = o.stop(ctx, names)
	case verb != ops.Restart:
		a := actions[verb]
		a.args = args
		err = o.perform(ctx, a, names)
	case o.request.IsRolling:
		err = o.restartRolling(ctx, names)
	default:
		err = o.restart(ctx, names)
	}
	o.reportBlockedStarts(ctx)
	return cmp.Or(err, o.observerErr)
}

// perform performs an action on each named process or group.
func (o *operation) perform(ctx context.Context, a action, names []string) error {
	for len(names) > 0 && o.observerErr == nil {
		if members, others := o.splitSequence(a, names); members != nil {
			if err := o.startMembers(ctx, a, members); err != nil {
				return err
			}
			names = others
			continue
		}
		name, count := names[0], 1
		var err error
		hasWithdrawn := o.reportWithdrawals(a, name)
		switch {
		case hasWithdrawn && !IsSelection(name):
		case a.precedesStart && o.takesTurns(name), a.followsStop && slices.Contains(o.denied, name):
		case a.followsStop && o.takesTurns(name):
			for count < len(names) && o.sharesTurns(name, names[count]) {
				count++
			}
			err = o.restartInTurn(ctx, names[:count]...)
		case o.replicas.Has(name):
			// Adjacent names of replicas share one request, so that they start or stop in parallel.
			for count < len(names) && o.sharesRequest(a, name, names[count]) {
				count++
			}
			err = o.actWithReplicas(ctx, a, names[:count])
		case name == "all", o.actsOnWholeGroup(a, name):
			err = o.actOnSelection(ctx, a, name)
		default:
			err = o.actOnOne(ctx, a, name)
		}
		if err != nil {
			return err
		}
		names = names[count:]
	}
	return o.observerErr
}

// actsOnWholeGroup reports whether word has the form "group:*", and the action can be applied to that group. An action
// for which Supervisor has no group method, such as clear, can be applied only to a group with managed processes.
func (o *operation) actsOnWholeGroup(a action, word string) bool {
	return IsSelection(word) && (a.groupMethod != "" || len(o.locations.selectedBy(word)) > 0)
}

// actOnSelection performs an action on the processes that "all" or "group:*" selects.
func (o *operation) actOnSelection(ctx context.Context, a action, word string) error {
	routes, err := o.planRoutes(ctx, a, word)
	switch {
	case err != nil:
		return err
	case routes != nil && o.followsSequence(a, word):
		return o.actInSequence(ctx, a, word, routes)
	case routes != nil && word == "all" && a.startsProcess:
		return o.startAllByRoutes(ctx, a, routes)
	case routes != nil:
		return o.actOnRoutes(ctx, a, routes)
	case word == "all":
		return o.actOnMany(ctx, a, a.allMethod, a.args...)
	}
	group := process.ParseNamespec(word).Group
	err = o.actOnMany(ctx, a, a.groupMethod, append([]any{group}, a.args...)...)
	if faultCode(err) == rpc.BadName {
		// The group is known if the stop has withdrawn the start of a process that only other nodes have.
		if !o.hasWithdrawn(word) {
			o.reportNoGroup(a, group)
		}
		return nil
	}
	return err
}

// processResult is an element of the result of a method for many processes. Only a replica has a Node.
type processResult struct {
	ProcessName
	Node        string `xmlrpc:"node"`
	Status      int    `xmlrpc:"status"`
	Description string `xmlrpc:"description"`
	Warning     string `xmlrpc:"warning"`
}

func (o *operation) actOnMany(ctx context.Context, a action, method string, args ...any) error {
	var value any
	if err := o.call(ctx, method, &value, args...); err != nil {
		return err
	}
	var results []processResult
	if err := rpc.Assign(&results, value); err != nil {
		return fmt.Errorf("unexpected result of %s: %w", method, err)
	}
	for _, r := range results {
		o.reportWhenUnblocked(a, r.Namespec(), r.Status, r.Description, func(status int, text string) {
			o.report(a, r.Namespec(), status, text)
		})
	}
	return nil
}

func (o *operation) actOnOne(ctx context.Context, a action, name string) error {
	r := o.routeOf(a, name)
	if r.rejection != "" {
		o.reject(a, r)
		return nil
	}
	o.announceRoute(a, r)
	result, err := o.callRoute(ctx, a, r)
	if err != nil {
		return err
	}
	if result.Code == rpc.BadName && o.hasWithdrawn(name) { // Only other nodes have the process.
		result.Fault = *rpc.NewFault(rpc.NotRunning, name)
	}
	kind := ops.EventResult
	switch result.Code {
	case rpc.BadName:
		kind = ops.EventNoProcess
	case rpc.Forbidden:
		o.denied = append(o.denied, name)
	}
	name = process.ParseNamespec(name).String()
	o.emit(ops.Event{Kind: kind, Verb: a.verb, Name: name, Status: result.Code, Text: result.Text})
	o.reportNote(name, result)
	return nil
}

// call calls a method on the node of the operation.
func (o *operation) call(ctx context.Context, method string, out any, args ...any) error {
	return o.runner.Call(ctx, o.node, method, out, args...)
}

func (o *operation) emit(e ops.Event) {
	e.Node = o.node
	if e.IsFailure() {
		o.hasFailed = true
		o.failures = append(o.failures, e.Name)
	}
	if o.observerErr == nil {
		o.observerErr = o.runner.observe(e)
	}
}

func (o *operation) report(a action, name string, status int, text string) {
	o.emit(ops.Event{Kind: ops.EventResult, Verb: a.verb, Name: name, Status: status, Text: text})
}

func (o *operation) reportNoGroup(a action, group string) {
	o.emit(ops.Event{Kind: ops.EventNoGroup, Verb: a.verb, Name: group, Status: rpc.BadName, Text: "no such group"})
}

func (o *operation) reject(a action, r route) {
	if !a.precedesStart {
		name := process.ParseNamespec(r.name).String()
		o.emit(ops.Event{Kind: ops.EventRejected, Verb: a.verb, Name: name, Status: rpc.Failed, Text: r.rejection})
	}
}

func (o *operation) notef(format string, args ...any) {
	o.emit(ops.Event{Kind: ops.EventNote, Status: rpc.Success, Text: fmt.Sprintf(format, args...)})
}

func (o *operation) warnf(format string, args ...any) {
	o.emit(ops.Event{Kind: ops.EventWarning, Status: rpc.Success, Text: "warning: " + fmt.Sprintf(format, args...)})
}

func (o *operation) advisef(format string, args ...any) {
	o.emit(ops.Event{Kind: ops.EventAdvice, Status: rpc.Success, Text: fmt.Sprintf(format, args...)})
}

// faultCode returns the code of the RPC fault in err, or 0 if there is none.
func faultCode(err error) int {
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		return fault.Code
	}
	return 0
}

// faultReason returns the text of an RPC fault without the name of its code.
func faultReason(err error) string { return rpc.AsFault(err).Detail() }
