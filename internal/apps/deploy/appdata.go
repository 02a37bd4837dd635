package deploy

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file connects roll-outs to the part that marks, saves and moves the data of apps.

// DataKeeper manages the marks of the data of sticky apps on this node.
type DataKeeper interface {
	// Claim makes this node the data node of an app, and waits until all running nodes know that. It fails if the app has
	// another data node.
	Claim(ctx context.Context, app config.App) error
	// Locate looks for the data that an undeployed app has left on this node. It fails if the data is in another path than
	// that of the coming version.
	Locate(ctx context.Context, next config.App) error
	// Release ends the stickiness of an app.
	Release(ctx context.Context, app string) error
	// ReleaseGeneration is like Release, but does nothing unless the app's data has that generation.
	ReleaseGeneration(ctx context.Context, app string, generation int64) error
	// ReleaseIfDisposable ends an app's stickiness at once if the version in use lists all its files as disposable.
	ReleaseIfDisposable(ctx context.Context, app config.App)
	// Busy reports whether the data of an app is being moved or restored.
	Busy(app string) bool
	// SetAside moves the mark and the copies of an app that has lost its name into a folder.
	SetAside(app, folder string) error
	// FindSuccessor returns the name of the app's data node. It returns "" if the local node is the data node, has
	// marked data of the app, or has set data of the app aside. It also returns "" while the data is being moved or
	// restored.
	FindSuccessor(app string) string
	// ListIdleStateDirectories returns the state directories in an app's data that no program on this node uses.
	ListIdleStateDirectories(app string) []string
	// CheckDeparture is the method of api.AppData.
	CheckDeparture(ctx context.Context, app, node string, isForced bool) (warnings []string, err error)
	SnapshotKeeper
}

var errDataBusy = errors.New("the app's data is being moved or restored: try again when that has ended")

// claimData runs before a node prepares the folder of a version. On the data node, it makes the app sticky, or confirms
// that the data has stayed since the preflight check.
func (a *apps) claimData(ctx context.Context, app config.App, t rollout.Task) error {
	r := &t.Rollout
	switch {
	case t.Action == rollout.Adopt:
		return nil
	case r.DataGeneration > 0 && r.DataNode != a.local.NodeName:
		// The data node makes its claim now, and checks for itself. If a third node passes on that claim before the data
		// node's own mark arrives here, the data seems to be moving.
		return nil
	case a.data.Busy(app.Name):
		return errDataBusy
	case r.DataNode == a.local.NodeName:
		return a.data.Claim(ctx, app)
	case r.From.Number == 0 && app.Sticky == config.StickyNever:
		// The data node of an undeployed app may be gone for good.
		return a.data.Release(ctx, app.Name)
	}
	return nil
}

// releaseData runs when a node has committed a version or has rolled it back. The data node ends the app's stickiness
// if a deploy has asked for that, or if only a failed version has made the app sticky. Any node
// ends it once a version that has waived the data is committed.
func (a *apps) releaseData(t rollout.Task) error {
	r, name := &t.Rollout, t.Rollout.Subject.Name()
	if t.Inventory.HasForeignMark {
		return a.setMarkAside(name, a.rollouts.snapshot().Move.ID)
	}
	app, _ := a.local.Supervisor.Loaded().App(name)
	p := a.scheduler.View().DataPlacement(name)
	hasFailedClaim := t.Action == rollout.Prune && r.DataGeneration == p.Generation && !r.Complete().Is(r.To)
	// A rollback keeps the app sticky. So does lost data, without which the app would otherwise start.
	mayRelease := !r.ReusesVersion && r.Complete().Is(r.To) && p.State != sticky.Lost
	switch {
	case r.WaivedGeneration > 0 && r.Complete().Is(r.To):
		return a.data.ReleaseGeneration(a.local.ctx, name, r.WaivedGeneration)
	case p.Node != a.local.NodeName:
	case hasFailedClaim, mayRelease && (app.Sticky == config.StickyNever || a.hasDroppedData(t, app)):
		return a.data.Release(a.local.ctx, name)
	case t.Action == rollout.Commit && app.Sticky == config.StickyAuto:
		a.data.ReleaseIfDisposable(a.local.ctx, app)
	}
	return nil
}

// hasDroppedData reports whether a deploy has replaced a version that was sticky because it declared data, and the new
// version, app, neither declares data nor has a file that would make it sticky again.
func (a *apps) hasDroppedData(t rollout.Task, app config.App) bool {
	if t.Rollout.From.Number == 0 || appdir.DeclaresData(app) {
		return false
	}
	t.Version = t.Rollout.From
	if former, _, err := a.readSection(t); err != nil || !dropsData(former, app) {
		return false
	}
	found, err := a.survey(a.local.ctx, app.Name, survey.Auto)
	return err == nil && len(found.Select(survey.Auto, survey.Refuse)) == 0
}

// displacedCopiesPrefix begins the name of the folder for the copies and the former data of a displaced app.
const displacedCopiesPrefix = "data-"

// setMarkAside keeps the mark of an app that has lost its name in a join from winning against the cluster's data.
func (a *apps) setMarkAside(name, move string) error {
	return a.data.SetAside(name, filepath.Join(a.local.asideApps().Dir(name), displacedCopiesPrefix+move))
}

// measureData sums up the shared folder and the state directories of an app, as far as they can be read.
func (a *apps) measureData(ctx context.Context, app config.App) (size int64) {
	add := func(parent, folder string) {
		dir, err := appdir.Open(config.Release{Path: parent}, "")
		if err != nil {
			return
		}
		defer dir.Close()
		c, _ := dir.Measure(ctx, folder)
		size += c.Bytes
	}
	add(app.Path, config.AppSharedFolder)
	for _, folder := range app.StateDirectories {
		add(sandbox.StateParent(a.local.State.Path("")), folder.Name)
	}
	return size
}

// DeployedApps returns the names of the apps that have a version in the cluster.
func (p *Part) DeployedApps() (names []string) {
	for _, r := range p.snapshot().Rollouts {
		if rollout.IsOfApp(r) && r.Complete().Number > 0 {
			names = append(names, r.Subject.Name())
		}
	}
	return names
}

// IsReady reports whether this node has learned of the roll-outs that it missed while it was down, or has stopped waiting.
func (p *Part) IsReady() bool { return p.snapshot().isReady }

// IsRollingOut reports whether a roll-out of an app is under way, or this node has yet to catch up with one.
func (p *Part) IsRollingOut(app string) bool {
	now, subject := p.snapshot(), p.apps.subject(app)
	r := rolloutFor(now.Rollouts, subject)
	return r.Phase != 0 && (!r.Phase.Ended() || now.Inventories[subject].Unsure)
}

// FindUnlistedLinks returns the shared paths that the version in use does not list, but reaches through links.
func (p *Part) FindUnlistedLinks(app config.App) (items []string, err error) {
	err = p.apps.inPathOf(&app, func(dir appdir.Dir) error {
		items = p.apps.newSwitch(dir, 0).FindUnlistedLinks()
		return nil
	})
	return items, err
}

// AddLinks gives the version in use the links that FindUnlistedLinks has found on another node.
func (p *Part) AddLinks(ctx context.Context, app config.App, items []string) error {
	if len(items) == 0 {
		return nil
	}
	return p.apps.inPathOf(&app, func(dir appdir.Dir) error { return p.apps.newSwitch(dir, 0).AddLinks(ctx, items) })
}

// AdoptData readies the data that a move or a restore has put in place for the version in use.
func (p *Part) AdoptData(name string) error {
	app, isHere := p.Supervisor.Loaded().App(name)
	if !isHere {
		return nil
	}
	p.apps.closeStateFolders(name)
	return p.apps.inPathOf(&app, func(dir appdir.Dir) error {
		return errors.Join(p.apps.newSwitch(dir, 0).AdoptShared(p.ctx, p.apps.listLaterVersions(app)), dir.AdmitUsers())
	})
}

// listLaterVersions returns the versions from which an app was rolled back, whether or not this node has run them.
func (a *apps) listLaterVersions(app config.App) (later []appdir.LaterVersion) {
	add := func(v appdir.LaterVersion, sum string) {
		if manifest, err := a.readManifest(app.Name, sum); err == nil && v.Number > app.Version {
			v.Shared = config.ReadAppShared(manifest[config.AppFile])
			later = append(later, v)
		}
	}
	for _, v := range a.rollouts.snapshot().Inventories[a.subject(app.Name)].Retained {
		add(appdir.LaterVersion{Number: v.Number}, v.App.ManifestSum)
	}
	for _, v := range a.readFailed(app.Name) {
		add(appdir.LaterVersion{Number: v.Number, HasFailed: true}, v.ManifestSum)
	}
	return later
}

// CollectSaves moves the shared files that an app has saved by renaming into its shared folder, where a snapshot finds
// them. The app must be stopped or paused.
func (p *Part) CollectSaves(name string) error {
	app, isHere := p.Supervisor.Loaded().App(name)
	switch {
	case !isHere || !p.HasSaves(name):
		return nil
	case p.IsRollingOut(name):
		return errors.New("a roll-out has yet to move a file that the app has saved: try again when it has ended")
	}
	return p.apps.inPathOf(&app, func(dir appdir.Dir) error {
		return p.apps.newSwitch(dir, 0).CollectSaves(p.ctx)
	})
}

// HasSaves reports whether CollectSaves would move a file.
func (p *Part) HasSaves(name string) (found bool) {
	if app, isHere := p.Supervisor.Loaded().App(name); isHere {
		_ = p.apps.inPathOf(&app, func(dir appdir.Dir) error { // The snapshot reports a path that cannot be opened.
			found = p.apps.newSwitch(dir, 0).HasReplacedLinks(p.ctx)
			return nil
		})
	}
	return found
}
