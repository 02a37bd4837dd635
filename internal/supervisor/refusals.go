package supervisor

import (
	"context"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

type refusalsKey struct{}

// WithRefusals returns a context in which the start or stop of a group or of all processes leaves out the given
// processes, and reports their errors as their results.
func WithRefusals(ctx context.Context, refusals map[process.Namespec]error) context.Context {
	return context.WithValue(ctx, refusalsKey{}, refusals)
}

// applyUnlessRefused applies an operation to the processes in list for which ctx has no refusal.
func applyUnlessRefused(
	ctx context.Context, cmd intent.Command, apply func(context.Context, intent.Command, []*proc, bool) ([]Result, error),
	list []*proc, wait bool,
) ([]Result, error) {
	refusals, _ := ctx.Value(refusalsKey{}).(map[process.Namespec]error)
	var permitted []*proc
	var refused []Result
	for _, m := range list {
		if err := refusals[m.namespec()]; err != nil {
			refused = append(refused, Result{Group: m.spec.Group, Name: m.spec.Name, Err: err})
		} else {
			permitted = append(permitted, m)
		}
	}
	results, err := apply(ctx, cmd, permitted, wait)
	return append(results, refused...), err
}
