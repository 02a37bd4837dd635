package api

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// reportDelay is how long this node waits for the report of a start that another node may already have carried out.
const reportDelay = time.Second

func (o *operations) awaitSequenceMethod() rpc.Method {
	return rpc.Method{
		Name:   ops.SequenceResultMethod,
		Doc:    "Wait until no node is running the start sequence of a managed application, and return its result.",
		Access: rpc.Read,
		Params: []rpc.Param{{
			Name: param.Application.Name,
			Kind: rpc.String,
			Doc:  "name of the application, or * for all that have a start_sequence and a major failure",
		}},
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the result of the sequence", Type: ops.SequenceResult{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			progress, err := o.awaitSelectedSequences(ctx, a.String(0))
			if err != nil {
				return nil, err
			}
			result := ops.SequenceResult{
				Failures:   []ops.SequenceFailure{},
				Size:       progress.Size,
				IsUp:       progress.IsUp,
				IsFinished: progress.IsFinished,
			}
			for _, f := range progress.Failures {
				result.Failures = append(result.Failures, ops.SequenceFailure{Name: f.Process.String(), Reason: f.Reason})
			}
			return result, nil
		},
	}
}

// awaitSelectedSequences is like awaitSequence, but also takes ops.AllSequences.
func (o *operations) awaitSelectedSequences(ctx context.Context, name string) (cluster.SequenceProgress, error) {
	if name != ops.AllSequences {
		return o.awaitSequence(ctx, name)
	}
	var all cluster.SequenceProgress
	for _, app := range o.nodes.View().Applications {
		if app.Rules.StartSequence <= 0 || !app.HasStartSequence() || !app.Major {
			continue
		}
		progress, err := o.awaitSequence(ctx, app.Name)
		if err != nil {
			return all, err
		}
		all.Failures = append(all.Failures, progress.Failures...)
	}
	return all, nil
}

// awaitSequence returns the final progress of the start sequence of an application.
func (o *operations) awaitSequence(ctx context.Context, name string) (cluster.SequenceProgress, error) {
	progress, err := readSequenceProgress(o.nodes.View(), name)
	if err != nil || isSequenceFinal(progress) {
		return progress, err
	}
	watch := o.scheduler.Watch(1)
	defer watch.Close()
	// A process may look stopped only because the report of its start has not arrived yet. expired ends the wait for
	// that report, and is nil at all other times.
	var expired <-chan struct{}
	for {
		select {
		case <-ctx.Done():
			return progress, context.Cause(ctx)
		case <-expired:
			return progress, nil
		case view := <-watch.C:
			progress, err = readSequenceProgress(view, name)
			switch {
			case err != nil || isSequenceFinal(progress):
				return progress, err
			case progress.IsUnderWay:
				expired = nil
			case expired == nil:
				delay, cancel := transit.WithTimeout(context.WithoutCancel(ctx), reportDelay)
				defer cancel()
				expired = delay.Done()
			}
		}
	}
}

// isSequenceFinal reports whether a sequence has ended with a result that no late report can change.
func isSequenceFinal(p cluster.SequenceProgress) bool {
	return !p.IsUnderWay && (len(p.Failures) == 0 || p.Failures[0].Status == cluster.SequenceFailed)
}

func readSequenceProgress(view *cluster.View, name string) (cluster.SequenceProgress, error) {
	if err := view.CheckRequest(cluster.RunSequence{}); err != nil {
		return cluster.SequenceProgress{}, err
	}
	switch app := view.Application(name); {
	case app == nil:
		return cluster.SequenceProgress{}, rpc.NewFault(rpc.BadName, name)
	case !app.HasStartSequence():
		return cluster.SequenceProgress{}, rpc.NewFault(rpc.NotApplicable, name+" has no start sequence")
	default:
		return view.SequenceProgress(app), nil
	}
}
