package peerconn

import (
	"context"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

// Await runs a short request and returns its result. If ctx ends first, Await returns at once, but the request may
// still finish within [transit.MinTimeout]. Canceling the request would close its connection, and a peer that is
// already overloaded would have to perform another handshake.
func Await[T any](ctx context.Context, request func(context.Context) (T, error)) (T, error) {
	var none, result T
	if err := ctx.Err(); err != nil {
		return none, err
	}
	done := make(chan error, 1)
	go func() {
		ctx, cancel := transit.WithTimeout(context.WithoutCancel(ctx), transit.MinTimeout)
		defer cancel()
		var err error
		result, err = request(ctx)
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}
