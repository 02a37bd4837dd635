package api

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rpc"
)

// spawnErrorTimeout limits the time that peers get to explain the failed starts of one sequence.
const spawnErrorTimeout = 5 * time.Second

// sequenceEvents converts the outcomes of a sequence into the results that Supervisor's methods would have given.
func (o *operations) sequenceEvents(ctx context.Context, result cluster.SequenceResult) []ops.Event {
	ctx, cancel := transit.WithTimeout(ctx, spawnErrorTimeout)
	defer cancel()
	events := []ops.Event{}
	for _, outcome := range result.Stops {
		var err error
		if outcome.Status == cluster.SequenceFailed {
			err = &rpc.Fault{Code: ops.StatusIncomplete, Text: outcome.Reason}
		}
		events = append(events, newResultEvent(ops.Stop, outcome.Process, err))
	}
	for _, outcome := range result.Starts {
		event := newResultEvent(ops.Start, outcome.Process, o.startError(ctx, outcome))
		if node := o.nodes.View().Instance(outcome.Node); node != nil && outcome.Status == cluster.SequenceSucceeded {
			event.Node = cmp.Or(node.Nick, node.Identifier)
		}
		events = append(events, event)
	}
	// Outside a terminal, the client omits the hints of results, so a note names the step too.
	isHalted := func(outcome cluster.SequenceOutcome) bool { return outcome.Status == cluster.SequenceHalted }
	if i := slices.IndexFunc(result.Starts, isHalted); i >= 0 {
		text := result.Starts[i].Process.Group + ": " + result.Starts[i].Reason
		events = append(events, ops.Event{Kind: ops.EventNote, Verb: ops.Start, Status: rpc.Success, Text: text})
	}
	return events
}

func newResultEvent(verb ops.Verb, ns process.Namespec, err error) ops.Event {
	event := ops.Event{Kind: ops.EventResult, Verb: verb, Name: ns.String(), Status: rpc.Success, Text: "OK"}
	if err != nil {
		fault := rpc.AsFault(faults.From(faults.WithSubject(event.Name, err)))
		event.Status, event.Text = fault.Code, fault.Text
	}
	return event
}

func (o *operations) startError(ctx context.Context, outcome cluster.SequenceOutcome) error {
	switch outcome.Status {
	case cluster.SequenceSucceeded:
		return nil
	case cluster.SequenceUnneeded:
		return process.ErrAlreadyStarted
	}
	info := o.readSpawnError(ctx, outcome)
	if info.SpawnErr == "" {
		return rpc.NewFault(rpc.AbnormalTermination, ops.WithHint(outcome.Process.String(), outcome.Reason))
	}
	return cmp.Or(child.ParseCommandFault(info.SpawnErr), child.StartError(info))
}

// readSpawnError asks the node of a failed start for its spawn error, because the node's refusal of an order may arrive
// before its report. The SpawnErr of the result is empty if there is none, or if the node does not respond.
func (o *operations) readSpawnError(ctx context.Context, outcome cluster.SequenceOutcome) process.Info {
	switch outcome.Node {
	case "":
		return process.Info{}
	case o.nodes.View().Self.Identifier:
		p, _ := o.sup.Process(outcome.Process) // A removed process has no spawn error.
		return p.Info
	}
	var remote struct {
		SpawnErr string `xmlrpc:"spawnerr"`
	}
	value, err := o.cluster.Call(ctx, outcome.Node, "supervisor.getProcessInfo", outcome.Process.String())
	if err != nil || rpc.Assign(&remote, value) != nil {
		return process.Info{}
	}
	return process.Info{SpawnErr: remote.SpawnErr}
}
