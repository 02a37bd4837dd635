package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

type latestProblemsKey struct{}

// WithLatestProblems returns a context in which ops.apps and ops.why use the latest list of problems, and do not wait
// for a new one. It is for callers that watch the list.
func WithLatestProblems(ctx context.Context) context.Context {
	return context.WithValue(ctx, latestProblemsKey{}, true)
}

// listCallerProblems returns the current list of problems, reduced to what the caller may see.
func (o *operations) listCallerProblems(ctx context.Context) (list doctor.List) {
	if ctx.Value(latestProblemsKey{}) != nil {
		list = o.problems.Latest()
	} else {
		list = o.problems.Refresh(ctx)
	}
	client := caller.From(ctx)
	list.Problems = slices.DeleteFunc(list.RedactedFor(client).Problems, func(p doctor.Problem) bool {
		return !p.IsVisibleTo(client)
	})
	return list
}
