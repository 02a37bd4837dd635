package api

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// An absentCopy is the copy of a process on a node that has not answered ops.why. Only the view of the cluster knows
// its state.
type absentCopy struct {
	at   *cluster.ProcessAt
	node *cluster.InstanceView
}

// findAbsentCopy returns the copy that decides the state of p, if its node is neither this one nor among answering.
// Otherwise, and if p is nil, it returns nil. hasState says whether any node has answered with a copy of its own.
func findAbsentCopy(view *cluster.View, p *cluster.ProcessView, answering []target, hasState bool) *absentCopy {
	hasAnswered := func(identifier string) bool {
		return identifier == view.Self.Identifier ||
			slices.ContainsFunc(answering, func(t target) bool { return t.identifier == identifier })
	}
	if p == nil || slices.ContainsFunc(p.Running, hasAnswered) {
		return nil
	}
	at := doctor.Last(p)
	if at == nil && !hasState && len(p.Infos) > 0 { // The process was never started, and only absent nodes have it.
		at = &p.Infos[0]
	}
	if at == nil || hasAnswered(at.Identifier) {
		return nil
	}
	node := view.Instance(at.Identifier)
	if node == nil {
		return nil
	}
	return &absentCopy{at: at, node: node}
}

// headline returns the first line of ops.why for the process p. loss is the result of findLoss.
func (c *absentCopy) headline(p *cluster.ProcessView, loss []history.Record, now time.Time) string {
	info := c.at.Info
	var since time.Time
	var ending string
	switch {
	case info.SpawnErrKind == process.SpawnErrNodeLost && len(loss) > 0:
		since = loss[0].When()
	case info.SpawnErrKind == process.SpawnErrNodeLost:
		since = c.node.TickAt
	case info.State.IsStopped():
		since, ending = fromEpoch(info.Stop), doctor.EndingAt(c.at)
	default:
		since = fromEpoch(info.Start)
	}
	text := p.Namespec.String() + " is " + p.Shown.String()
	if !since.IsZero() {
		text += " since " + clock(since, now)
	}
	text += ": "
	if ending != "" {
		text += ending + ", and "
	}
	text += "its node " + cmp.Or(c.node.Nick, c.node.Identifier)
	if c.node.Absence.Kind == cluster.Present {
		return text + " does not answer, so this is the last known state"
	}
	return text + " " + c.node.Absence.String()
}

// fromEpoch converts seconds since the Unix epoch. It returns the zero Time for 0.
func fromEpoch(seconds float64) time.Time {
	if seconds == 0 {
		return time.Time{}
	}
	return time.UnixMicro(int64(seconds * 1e6))
}

// findLoss returns the record of the present loss of a node, or an empty list. The record is in the history of the
// node that was the Master at that time, so findLoss also asks the peers.
func (o *operations) findLoss(ctx context.Context, node *cluster.InstanceView, peers []target) []history.Record {
	if node.Absence.Kind != cluster.WasLost {
		return nil
	}
	records := o.causes(ctx, node.Nick)
	for _, answer := range o.ask(ctx, peers, "ops.why", node.Nick, true) {
		var other Why
		if answer.Error == "" && rpc.Assign(&other, answer.Value) == nil {
			history.FillLegacyEvents(other.Causes)
			records = append(records, other.Causes...)
		}
	}
	i := slices.IndexFunc(records, func(r history.Record) bool {
		return r.Event == history.EventNodeLost && r.When().After(node.TickAt)
	})
	if i < 0 {
		return nil
	}
	return records[i : i+1]
}
