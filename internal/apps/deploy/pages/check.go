package pages

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// The pause between two requests to a new replica is a quarter of the time since the first, within these bounds.
const minPagePause, maxPagePause = 50 * time.Millisecond, time.Second

// pageCheck collects the responses from which a rollout.PageComparison judges one new replica.
type pageCheck struct {
	rollout.PageComparison
	// askNew sends one request to the replica.
	askNew func(context.Context) rollout.PageResponse
	// askOld returns how the old version responds now or, if it has stopped, how it responded last.
	askOld func(context.Context) rollout.PageSeries
}

// conclude gives the verdict at the end of a soak. It spaces its requests out, so that a brief fault passes.
func (c *pageCheck) conclude(ctx context.Context) error {
	if c.Old.IsBad() { // The old version may have recovered.
		c.Old = c.askOld(ctx)
	}
	if !c.Old.Works() {
		c.New = c.New.With(c.askNew(ctx))
		return nil
	}
	c.poll(ctx, rollout.ShortPageWait, maxPagePause)
	return c.judge(ctx, c.askOld)
}

// poll asks the replica until it responds well, until it has failed for the given time, or until ctx ends.
func (c *pageCheck) poll(ctx context.Context, limit, minPause time.Duration) {
	for began := time.Now(); ctx.Err() == nil; {
		response := c.askNew(ctx)
		if ctx.Err() != nil {
			return
		}
		c.New = c.New.With(response)
		hasFailed := c.New.Fails() && time.Since(began) >= limit
		if !c.New.IsBad() || hasFailed {
			return
		}
		wakeup.Sleep(ctx, min(max(time.Since(began)/4, minPause), maxPagePause))
	}
}

// judge asks both versions again before it rejects the new one, because an outage that hits both may have begun or
// ended meanwhile.
func (c *pageCheck) judge(ctx context.Context, askOld func(context.Context) rollout.PageSeries) error {
	if c.Judge() != nil {
		c.Old = askOld(ctx)
	}
	if c.Judge() != nil && c.New.Last.Status != 0 { // A request without a response would take another timeout.
		c.New = c.New.With(c.askNew(ctx))
	}
	return c.Judge()
}
