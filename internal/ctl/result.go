package ctl

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/rpc"
)

// fetch calls an ops method, and decodes its result. The members that the daemon does not send are zero.
func fetch[T any](ctx context.Context, c *control, method string, args ...any) (T, error) {
	result, _, err := fetchRaw[T](ctx, c, method, args...)
	return result, err
}

// fetchRaw is like fetch, and also returns the result as the daemon has sent it. That is what "-o json" prints, so that
// the output has exactly the members of the daemon's release.
func fetchRaw[T any](ctx context.Context, c *control, method string, args ...any) (result T, raw any, err error) {
	err = c.call(ctx, method, &raw, args...)
	raw, err = c.sentApp.RelocateResponse(raw, err)
	if err != nil {
		return result, nil, err
	}
	result, err = decodeResult[T](method, raw)
	return result, raw, err
}

// decodeResult converts a raw result to T. request names the request in error messages.
func decodeResult[T any](request string, raw any) (T, error) {
	var result, zero T
	if raw == nil {
		return zero, fmt.Errorf("unexpected result of %s: it is empty", request)
	}
	if err := rpc.Assign(&result, raw); err != nil {
		return zero, fmt.Errorf("unexpected result of %s: %w", request, err)
	}
	return result, nil
}

// rawItems returns the elements of a raw result that was decoded into a slice. Both have the same order.
func rawItems(raw any) []any {
	items, _ := raw.([]any)
	return items
}
