package appdata

import (
	"context"
	"fmt"
)

// PauseForUpgrade implements base.Pauser. It waits for the moves and restores in which this node takes part. An upgrade
// would lose no data, but the move or restore would fail, and a move whose app does not start would have no rollback.
func (p *Part) PauseForUpgrade(ctx context.Context) (resume func(), err error) {
	return p.upgrades.Pause(ctx)
}

// delayUpgrades delays upgrades until end has been called and ctx has ended. If ctx belongs to a request, upgrades thus
// also wait for the response. isNew is true for the first step of a move or restore. While an upgrade waits, such a
// step is refused, unless the same app already delays the upgrade.
func (p *Part) delayUpgrades(ctx context.Context, app string, isNew bool) (end func(), err error) {
	work := fmt.Sprintf("the data of %s is being moved or restored", app)
	var release func()
	if isNew {
		release, err = p.upgrades.TryHold(work)
	} else {
		release = p.upgrades.Hold(work)
	}
	if err != nil {
		return nil, err
	}
	return func() { context.AfterFunc(ctx, release) }, nil
}
