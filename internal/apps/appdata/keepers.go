package appdata

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// acquireKeeper returns the keeper of an app, and starts it if it is new. The caller must call releaseKeeper.
func (p *Part) acquireKeeper(app string) *keeper {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.keepers[app] == nil {
		p.keepers[app] = p.startKeeper(app)
	}
	p.keepers[app].users++
	return p.keepers[app]
}

// reacquireKeeper is like acquireKeeper for a known keeper. It fails if the keeper has been forgotten.
func (p *Part) reacquireKeeper(k *keeper) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.keepers[k.app] != k {
		return false
	}
	k.users++
	return true
}

func (p *Part) releaseKeeper(k *keeper) {
	p.mu.Lock()
	defer p.mu.Unlock()
	k.users--
	p.forgetIfGone(k.app)
}

// wakeKeeper is like noteActivity, but starts the keeper if there is none.
func (p *Part) wakeKeeper(app string) {
	defer p.releaseKeeper(p.acquireKeeper(app))
	p.noteActivity(app)
}

func (p *Part) startKeeper(app string) *keeper {
	k := newKeeper(p.local, app)
	start := func(w *worker, step func(context.Context, bool) time.Duration) {
		w.step = p.asWork(func(ctx context.Context, isWoken bool) time.Duration {
			if !p.reacquireKeeper(k) {
				return never
			}
			defer p.releaseKeeper(k)
			return step(ctx, isWoken)
		})
		w.wake()
	}
	duties, claims, copies := &follower{keeper: k}, &claimer{keeper: k}, &copier{keeper: k}
	leftFiles := &leftFinder{keeper: k}
	removeLeftovers := sync.OnceFunc(k.removeLeftovers)
	start(&k.changes, func(ctx context.Context, isWoken bool) time.Duration {
		removeLeftovers()
		return duties.step(ctx, isWoken)
	})
	start(&k.activity, func(ctx context.Context, isWoken bool) time.Duration {
		return min(claims.step(ctx, isWoken), leftFiles.step(ctx, isWoken), copies.step(ctx))
	})
	return k
}

// forgetIfGone drops all that is held in memory for an app, unless it is in use, is deployed on this node, or has marked
// data anywhere. p.mu must be held.
func (p *Part) forgetIfGone(app string) {
	if k := p.keepers[app]; k != nil && k.users > 0 {
		return
	}
	_, isHere := p.local.Supervisor.Loaded().App(app)
	if !isHere && len(p.local.Scheduler.View().DataMarks(app)) == 0 && p.local.Marks.store.Forget(app) {
		delete(p.keepers, app)
	}
}

func (p *Part) findKeeper(app string) *keeper {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.keepers[app]
}

func (p *Part) hasKeepers() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.keepers) > 0
}

func (p *Part) allKeepers() []*keeper {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.keepers))
}
