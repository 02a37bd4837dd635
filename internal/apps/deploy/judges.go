package deploy

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/pages"
	"github.com/supvisors/supvisors/internal/apps/deploy/requests"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// judges holds the checks, other than process health, that can reject the replicas that a roll-out starts. Deploys,
// rollbacks and spares use the same checks, and pages.Judge.JudgeStart applies the link and page checks to each
// single start. The zero value rejects nothing.
type judges struct {
	// links is nil unless the version is new.
	links    *linkTrial
	pages    pages.Trial
	requests requests.Judge
}

func (d *driver) newJudges(r *rollout.Rollout) judges {
	return judges{links: d.findLinkTrial(r.Subject), pages: d.pages.NewTrial(r), requests: d.newRequestJudge(r)}
}

func (d *driver) newPageJudge() *pages.Judge {
	return pages.NewJudge(pages.Deps{
		NodeName:   d.deps.NodeName,
		Log:        d.deps.Log,
		Supervisor: d.deps.Supervisor,
		Scheduler:  d.deps.Scheduler,
		Peers:      d.peerClient,
		LatestRollout: func(app string) rollout.Rollout {
			return rolloutFor(d.snapshot().Rollouts, rollout.NewSubject(rollout.App, app))
		},
		FindLinkCheck: func(s rollout.Subject) func(context.Context) error { return d.findLinkTrial(s).inspect },
		HasShownPages: d.hasShownPages,
	})
}

// soakAndJudge is like soakWithRequests, but also judges the pages at the end of the soak.
func (t *openTrial) soakAndJudge(ctx context.Context, d time.Duration, onSoak func()) error {
	hasSoaked := false
	err := t.soakWithRequests(ctx, d, func() {
		hasSoaked = true
		_ = t.links.inspect(ctx) // The soak ends with that error.
		onSoak()
		t.setSoaking(true)
	})
	if hasSoaked {
		defer t.setSoaking(false)
	}
	if err != nil || !hasSoaked || !t.pages.JudgesAny() {
		return err
	}
	err = t.pages.Conclude(ctx, t.Result().Checked)
	return cmp.Or(t.Err(), err)
}

// soakWithRequests is like Soak, but also fails as soon as the requests do. It calls onSoak when the soak time begins.
func (t *openTrial) soakWithRequests(ctx context.Context, d time.Duration, onSoak func()) error {
	soakCtx, endSoak := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	isJudged := false
	t.OnSoak(func() {
		onSoak()
		isJudged = t.requests.JudgesAny()
		if isJudged {
			watcher.Go(func() { endSoak(t.requests.Watch(soakCtx, nil)) })
		}
	})
	err := t.Soak(soakCtx, d)
	t.OnSoak(nil)
	err = cmp.Or(t.Err(), context.Cause(soakCtx), err)
	endSoak(nil)
	watcher.Wait()
	if err != nil || !isJudged {
		return err
	}
	err = t.requests.Conclude(ctx, t.Failed())
	return cmp.Or(t.Err(), err)
}

// awaitFailure returns the first failure of the processes or the requests after the soak, or the error of ctx.
func (t *openTrial) awaitFailure(ctx context.Context) error {
	err := t.requests.Watch(ctx, t.Failed())
	return cmp.Or(err, t.Err())
}
