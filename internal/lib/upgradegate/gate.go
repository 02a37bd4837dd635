package upgradegate

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// ErrUpgrading means that new work cannot begin, because an upgrade is waiting or under way.
var ErrUpgrading = errors.New("the daemon is being upgraded: try again in a moment")

// A Gate tracks the work for which an upgrade must wait. The zero value is ready for use.
type Gate struct {
	mu    sync.Mutex
	holds []hold
	// pauses counts the upgrades that wait at the gate, or have passed it.
	pauses int
}

type hold struct {
	work string
	done chan struct{}
}

// Hold delays upgrades until release is called. The parameter work describes the reason to the user, as in "shop is
// being restarted".
func (g *Gate) Hold(work string) (release func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.holdLocked(work)
}

// TryHold is like Hold, but returns ErrUpgrading while an upgrade waits, unless the same work already has a hold.
func (g *Gate) TryHold(work string) (release func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.pauses > 0 && !slices.ContainsFunc(g.holds, func(h hold) bool { return h.work == work }) {
		return nil, ErrUpgrading
	}
	return g.holdLocked(work), nil
}

func (g *Gate) holdLocked(work string) (release func()) {
	own := hold{work: work, done: make(chan struct{})}
	g.holds = append(g.holds, own)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.holds = slices.DeleteFunc(g.holds, func(h hold) bool { return h == own })
		close(own.done)
	}
}

// Pause waits until all holds are released, and makes TryHold fail until resume is called. If ctx ends first, the
// error describes the remaining work, and the gate is not paused.
func (g *Gate) Pause(ctx context.Context) (resume func(), err error) {
	resume = func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.pauses--
	}
	g.mu.Lock()
	g.pauses++
	for len(g.holds) > 0 {
		h := g.holds[0]
		g.mu.Unlock()
		select {
		case <-h.done:
		case <-ctx.Done():
			resume()
			return nil, errors.New(h.work)
		}
		g.mu.Lock()
	}
	g.mu.Unlock()
	return resume, nil
}
