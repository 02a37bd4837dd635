package pages

import (
	"context"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
)

// A front page that turns into status 404 may belong to a dead site, or to an API that has dropped the page. The other
// responses of the new version show which. The gate therefore admits such a replica, and the end of the soak decides.

// judgeLostPage returns a *rollout.PageError if the new version keeps giving status 404 for a page that the old version
// shows, and answersOthers stays false.
func (c *pageCheck) judgeLostPage(ctx context.Context, answersOthers func() bool) error {
	for asked := 1; ctx.Err() == nil && c.HasLostPage() && !answersOthers(); asked++ {
		if asked == rollout.PageStreak {
			c.Old = c.askOld(ctx) // Both versions may have lost the page, and a rollback would not help then.
			if c.HasLostPage() {
				return &rollout.PageError{Comparison: c.PageComparison}
			}
			return nil
		}
		wakeup.Sleep(ctx, maxPagePause)
		c.New = c.New.With(c.askNew(ctx))
	}
	return nil
}

// answersOtherRequests reports whether a local replica passes an HTTP check, or its version has shown a page to a visitor.
func answersOtherRequests(ctx context.Context, deps *Deps, spec *process.Spec) bool {
	checking, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	passes := func(check process.Check) bool { return probe.PassesHTTP(checking, check, spec.HeadersOf(check)) }
	return passes(spec.Ready) || passes(spec.Alive) || deps.HasShownPages(ctx, programOf(spec), spec.App.Version)
}
