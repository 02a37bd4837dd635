package appdata

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
)

var errUpgrading = errors.New("the daemon is being upgraded: try again in a moment")

// PauseForUpgrade implements base.Pauser. It waits for the moves and restores in which this node takes part.
func (p *Part) PauseForUpgrade(ctx context.Context) (resume func(), err error) {
	return p.upgrades.pause(ctx)
}

// An upgradeGate keeps an upgrade in place from cutting off the requests of a move or a restore. The data would be safe,
// but the command would fail, and an app that does not start would not move back.
type upgradeGate struct {
	mu    sync.Mutex
	holds []upgradeHold
	// pauses counts the upgrades that wait at the gate, or have passed it.
	pauses int
}

type upgradeHold struct {
	app  string
	done chan struct{}
}

// hold delays upgrades until end has been called and ctx has ended. If ctx belongs to a request, upgrades thus also
// wait for the response. isNew is true for the first step of a move or restore. While an upgrade waits, hold refuses
// such a step, unless the same app already has a hold.
func (g *upgradeGate) hold(ctx context.Context, app string, isNew bool) (end func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if isNew && g.pauses > 0 && !slices.ContainsFunc(g.holds, func(h upgradeHold) bool { return h.app == app }) {
		return nil, errUpgrading
	}
	own := upgradeHold{app: app, done: make(chan struct{})}
	g.holds = append(g.holds, own)
	release := func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.holds = slices.DeleteFunc(g.holds, func(h upgradeHold) bool { return h == own })
		close(own.done)
	}
	return func() { context.AfterFunc(ctx, release) }, nil
}

func (g *upgradeGate) pause(ctx context.Context) (resume func(), err error) {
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
			return nil, fmt.Errorf("the data of %s is being moved or restored", h.app)
		}
		g.mu.Lock()
	}
	g.mu.Unlock()
	return resume, nil
}
