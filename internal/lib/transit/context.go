package transit

import (
	"context"
	"errors"
	"time"
)

// WithTimeout is like [context.WithTimeout], but a slow link extends the timeout as in [AfterFunc].
func WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	ctx, timer := AfterFunc(ctx, timeout, func() { cancel(context.DeadlineExceeded) })
	return timeoutContext{Context: ctx}, func() {
		timer.Stop()
		cancel(nil)
	}
}

// A timeoutContext reports the expiry of its timer as a timeout, and not as a cancellation.
type timeoutContext struct{ context.Context }

func (c timeoutContext) Err() error {
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
