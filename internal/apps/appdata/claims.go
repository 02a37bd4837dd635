package appdata

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Claim makes this node the data node of an app, unless it is already, and waits until the other nodes know that.
func (p *Part) Claim(ctx context.Context, app config.App) error {
	reason := "it has sticky=true"
	if app.Sticky != config.StickyAlways {
		reason = "it declares data"
	}
	k := p.acquireKeeper(app.Name)
	defer p.releaseKeeper(k)
	return k.claim(ctx, app, reason)
}

// Locate looks for the data that an undeployed app has left on this node, so that the next deploy is planned with the
// data's current state. The user may have deleted the data, or moved it to next.Path. Locate returns an error if the
// data is still in another path.
func (p *Part) Locate(ctx context.Context, next config.App) error {
	k := p.acquireKeeper(next.Name)
	defer p.releaseKeeper(k)
	best, folders := k.bestClaim(), maps.Clone(k.dir.Record().Folders)
	if best.Node != k.NodeName || len(folders) == 0 {
		return nil
	}
	formerPath := filepath.Dir(folders[datadir.Shared])
	folders[datadir.Shared] = foldersOf(next, k.State)[datadir.Shared]
	found, err := folders.ReadClaim()
	if err != nil {
		return err
	}
	switch isInFormerPath := k.checkLive(best) == nil; {
	case isInFormerPath && !found.Is(best):
		return fmt.Errorf("[app:%s] path: the app has left its data in %s: move that folder to %s, or set path=%[2]s",
			k.app, formerPath, next.Path)
	case !isInFormerPath && found.Is(best):
		err = errors.Join(k.dir.SetFolders(folders, k.isTaken), k.dir.Check())
		k.Marks.publish(k.app)
	}
	awaitView(ctx, k.Scheduler, quickSurvey, func(v *cluster.View) bool {
		return v.DataMarks(k.app)[k.NodeName].Live == k.dir.Mark().Live
	})
	return err
}

// Release ends the stickiness of an app. Its data stays in place.
func (p *Part) Release(ctx context.Context, app string) error {
	if !p.local.Scheduler.View().DataPlacement(app).IsSticky() {
		return nil
	}
	k := p.acquireKeeper(app)
	defer p.releaseKeeper(k)
	return k.release(ctx)
}

// ReleaseGeneration is like Release, but does nothing unless the app's data has that generation.
func (p *Part) ReleaseGeneration(ctx context.Context, app string, generation int64) error {
	k := p.acquireKeeper(app)
	defer p.releaseKeeper(k)
	if k.bestClaim().Generation != generation {
		return nil
	}
	return k.release(ctx)
}

// Busy reports whether the data of an app is being moved or restored.
func (p *Part) Busy(app string) bool {
	k := p.findKeeper(app)
	return k != nil && (k.turns.isChanging() || k.placement().State == sticky.Moving)
}

// SetAside drops the mark of an app that another app of the same name has displaced, and moves the copies of its data
// into folder.
func (p *Part) SetAside(app, folder string) error {
	defer p.local.Marks.publish(app)
	return p.local.Marks.store.Dir(app).Displace(folder)
}

// FindSuccessor returns the name of the app's data node. It returns "" if the local node is the data node, has marked
// data of the app, or has set data of the app aside. It also returns "" while the data is being moved or restored.
func (p *Part) FindSuccessor(app string) string {
	at, r := p.local.Scheduler.View().DataPlacement(app), p.local.Marks.store.Dir(app).Record()
	if at.Node == p.local.NodeName || !r.Mark.Live.IsZero() || len(r.Asides) > 0 || p.Busy(app) {
		return ""
	}
	return at.Node
}

func (k *keeper) claim(ctx context.Context, app config.App, reason string) error {
	return k.claimWithCause(ctx, app, reason, nil)
}

// claimWithCause is like claim. Unless cause is nil, it first records that plain files cause the claim, so that no node
// learns of the claim without its cause.
func (k *keeper) claimWithCause(ctx context.Context, app config.App, reason string, cause *sticky.Cause) error {
	k.claimMu.Lock()
	defer k.claimMu.Unlock()
	best, folders := k.bestClaim(), foldersOf(app, k.State)
	if best.Node != "" && best.Node != k.NodeName {
		return fmt.Errorf("the data of %s is on %s: see supervisorctl data %[1]s", k.app, best.Node)
	}
	if best.Node != "" {
		found, err := folders.ReadClaim()
		if err == nil && !found.Is(best) {
			err = fmt.Errorf("%s does not have the live data of %s: see supervisorctl data %[2]s",
				folders[datadir.Shared], k.app)
		}
		if err == nil && k.rollouts.IsRollingOut(k.app) {
			defer k.changes.wake()
			return k.unwatchShared()
		}
		return err
	}
	next := k.nextClaim(best, k.NodeName)
	if err := k.setFolders(app); err != nil {
		return err
	}
	if cause != nil {
		cause.ClaimID, cause.Revision = next.ID, 1
		err := k.dir.Update(func(r *datadir.Record) {
			r.Automatic, r.Disposable, r.Mark.Cause = next, app.Disposable, *cause
		})
		if err != nil {
			return err
		}
	}
	if err := k.dir.Claim(next); err != nil {
		return err
	}
	k.Marks.publish(k.app)
	k.record(ctx, "%s is sticky now, because %s: it runs only on %s, which has its data", k.app, reason, k.NodeName)
	k.awaitSpread(ctx, k.dir.Mark().Known)
	return nil
}

// unwatchShared stops watching the shared folders, so that a migration during a roll-out can rearrange them. It returns
// an error if a folder is already lost.
func (k *keeper) unwatchShared() error {
	if lost := k.dir.Record().FindLostFolder(); lost != "" {
		return errors.Join(fmt.Errorf("the data in %s is gone: see supervisorctl doctor", lost), k.dir.Check())
	}
	return k.dir.SetSharedItems(nil)
}

func (k *keeper) release(ctx context.Context) error {
	k.claimMu.Lock()
	defer k.claimMu.Unlock()
	best := k.bestClaim()
	if best.Node == "" {
		return nil
	}
	next := k.nextClaim(best, "")
	if err := k.dir.Learn(next); err != nil {
		return err
	}
	k.Marks.publish(k.app)
	if !best.Is(k.dir.Record().Temporary) {
		k.record(ctx, "%s is no longer sticky: its data stays on %s", k.app, best.Node)
	}
	k.awaitSpread(ctx, next)
	return nil
}

// serveClaim makes this node the data node for the move of an app that has none.
func serveClaim(ctx context.Context, k *keeper, _ call) (r response, err error) {
	app, end, err := k.beginChange(ctx)
	if err != nil {
		return r, err
	}
	defer end()
	r.Result.Warnings = warnIfNeverSticky(app)
	err = k.claim(ctx, app, "data move has chosen its node")
	r.Status.Known = k.bestClaim()
	return r, err
}

func warnIfNeverSticky(app config.App) []string {
	if app.Sticky != config.StickyNever {
		return nil
	}
	return []string{"after another deploy with sticky=false, " + app.Name + " may run without its data: set sticky=true"}
}

func isOnNetwork(folders datadir.Folders) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(folders)), safepath.IsOnNetwork)
}
