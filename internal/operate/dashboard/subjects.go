package dashboard

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
)

// subject says what the target and the node of a JobRequest stand for.
type subject int

const (
	noSubject subject = iota
	// For these subjects, a request without a node concerns all nodes.
	oneProcess
	oneProgram
	wholeApplication
	// For these, it concerns the local node.
	groupOfNode
	allOfNode
)

// describe returns the change that a request for a target makes, in the form of control.RequestLog.Add.
func (s subject) describe(target string) ops.Change {
	switch s {
	case oneProgram:
		return ops.Change{Kind: ops.ChangeOfProgram, Name: target}
	case wholeApplication, groupOfNode:
		return ops.Change{Kind: ops.ChangeOfProcess, Name: target + ":*"}
	case allOfNode:
		return ops.Change{Kind: ops.ChangeOfProcess}
	}
	return ops.Change{Kind: ops.ChangeOfProcess, Name: target}
}

// awaitSilentNodes delays the forecast of a start until it is known which of its processes run. A user who names a
// process and a node has already confirmed any second copy.
func (d *Dashboard) awaitSilentNodes(ctx context.Context, a action, r JobRequest) error {
	if !a.isStart || !d.fixed.Clustered || a.subject == oneProcess && r.Node != "" {
		return nil
	}
	word := control.Literal(a.subject.describe(r.Target).Name)
	return control.AwaitSilentNodes(ctx, d.newOperation(word).runner.Call, word)
}

// checkSaved returns an error if no node could write the change of a finished action to disk.
func (d *Dashboard) checkSaved(ctx context.Context, a action, r JobRequest) error {
	if a.subject == noSubject {
		return nil
	}
	var requests control.RequestLog
	change := a.subject.describe(r.Target)
	switch {
	case !d.fixed.Clustered:
		requests.Add("", change)
	case r.Node != "":
		requests.Add(d.nick(r.Node), change)
	case a.subject == groupOfNode, a.subject == allOfNode:
		requests.Add("", change)
	default:
		requests.Add(control.EveryNode, change)
	}
	var failures []error
	for _, failure := range requests.FindUnsaved(ctx, d.newOperation(r.Target).runner.Call) {
		failures = append(failures, errors.New(failure.Name+": "+failure.Text))
	}
	return errors.Join(failures...)
}
