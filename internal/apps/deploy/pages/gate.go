package pages

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// siblingDelay is the least time for which a new replica is asked alone. Most starts thus ask no other replica.
	siblingDelay = 500 * time.Millisecond
	// maxWatchPause is the longest pause between two requests to a RUNNING replica that is not admitted yet.
	maxWatchPause = 5 * time.Second
)

// A pageGate keeps visitors away from a new replica until its page is good, for as long as the page of a sibling is good.
// A sibling is another replica of the program that serves. At first, Old describes the replica that the new one replaces.
type pageGate struct {
	*pageCheck
	// askSiblings returns a good response of a sibling, or nil. The function is nil if there is no sibling to ask.
	askSiblings func(context.Context) *rollout.PageResponse
	// loneWait is how long the start waits for a good page if there is none to compare with.
	loneWait time.Duration
	// successorWait is how long the start waits otherwise. It is 0 unless a command has started the replica.
	successorWait time.Duration
	// beforeRollout is set for a replica that a failed roll-out restores. It says how the version responded before.
	beforeRollout rollout.PageSeries
}

// awaitStart waits until a starting replica may enter RUNNING, and returns its gate.
func (g *pageGate) awaitStart(ctx context.Context) process.Gate {
	mustPass := g.Old.Works()
	if !mustPass {
		g.Old = rollout.SeriesOfServing(g.awaitBriefly(ctx))
		if !g.Old.Works() {
			return g.admitAlone()
		}
		if g.successorWait == 0 {
			return process.Gate{Reason: g.describe(true), IsWithheld: true}
		}
	}
	g.poll(ctx, g.successorWait, minPagePause)
	hasSibling := false
	err := g.judge(ctx, func(ctx context.Context) rollout.PageSeries {
		sibling := g.findSibling(ctx)
		hasSibling = sibling != nil
		if mustPass && !hasSibling {
			return g.askOld(ctx)
		}
		return rollout.SeriesOfServing(sibling)
	})
	if err == nil {
		return process.Gate{}
	}
	return process.Gate{Reason: g.describe(hasSibling), IsWithheld: hasSibling, HasFailed: mustPass}
}

// admitAlone returns the gate of a replica that need not wait for a sibling. The rollback of a failed roll-out never
// halts, but if the page worked before the roll-out and fails now, the daemon reports the page and keeps checking it.
func (g *pageGate) admitAlone() process.Gate {
	if g.New.Last.IsGood() || !g.beforeRollout.Works() {
		return process.Gate{}
	}
	g.Old = g.beforeRollout
	return process.Gate{Reason: g.describe(false)}
}

// awaitBriefly waits a few seconds for a good page. If there is none, it returns the good response of a sibling, or nil.
// The replica is polled all the time, so that a sibling that hangs does not delay its admission.
func (g *pageGate) awaitBriefly(ctx context.Context) *rollout.PageResponse {
	if g.loneWait == 0 && g.askSiblings == nil {
		return nil
	}
	began := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	var polling sync.WaitGroup
	polling.Go(func() {
		g.poll(ctx, math.MaxInt64, minPagePause)
		cancel()
	})
	wakeup.Sleep(ctx, max(g.loneWait, siblingDelay))
	sibling := g.findSibling(ctx)
	if sibling != nil {
		wakeup.Sleep(ctx, rollout.ShortPageWait-time.Since(began))
	}
	cancel()
	polling.Wait()
	if g.New.Last.IsGood() {
		return nil
	}
	return sibling
}

func (g *pageGate) findSibling(ctx context.Context) *rollout.PageResponse {
	if g.askSiblings == nil || ctx.Err() != nil {
		return nil
	}
	return g.askSiblings(ctx)
}

// watch reports the changes of a RUNNING replica's gate until its page is good. The replica gets visitors only while no
// sibling serves well, so that a brief outage of the siblings does not admit it for good.
func (g *pageGate) watch(ctx context.Context, gate process.Gate, report func(process.Gate)) {
	for began := time.Now(); gate != (process.Gate{}); {
		wakeup.Sleep(ctx, min(max(time.Since(began)/30, maxPagePause), maxWatchPause))
		sibling := g.findSibling(ctx)
		if sibling != nil {
			g.Old = rollout.SeriesOfServing(sibling)
		}
		g.New = g.New.With(g.askNew(ctx))
		switch {
		case ctx.Err() != nil:
			return
		case g.New.Last.IsGood():
			gate = process.Gate{}
		case gate.IsWithheld == (sibling != nil):
			continue
		default:
			gate.IsWithheld = sibling != nil
			gate.Reason = g.describe(gate.IsWithheld)
		}
		report(gate)
	}
}

// describe returns the Reason of a process.Gate.
func (g *pageGate) describe(hasSibling bool) string {
	text := fmt.Sprintf("its page %s gives %s", g.URL, g.New.Last)
	if g.New.Streak == 0 {
		text = fmt.Sprintf("its page %s does not respond", g.URL)
	}
	switch {
	case hasSibling:
		return fmt.Sprintf("%s, while another replica gives %s", text, g.Old.Last)
	case g.Old.Works():
		text += fmt.Sprintf(" (before: %s)", g.Old.Last)
	}
	return text + ", and no other replica has a working front page"
}
