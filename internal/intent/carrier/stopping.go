package carrier

import (
	"context"

	"github.com/supvisors/supvisors/internal/process/dependency"
)

type stoppingKey struct{}

// WithStopping returns the context for a stop that is part of a larger one, which also ends the given runs. Their own
// stops may arrive later, or on other nodes.
func WithStopping(ctx context.Context, runs []dependency.Run) context.Context {
	if len(runs) == 0 {
		return ctx
	}
	return context.WithValue(ctx, stoppingKey{}, runs)
}

// Stopping returns the runs that were passed to WithStopping.
func Stopping(ctx context.Context) []dependency.Run {
	runs, _ := ctx.Value(stoppingKey{}).([]dependency.Run)
	return runs
}
