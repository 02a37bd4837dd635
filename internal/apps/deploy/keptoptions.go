package deploy

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// The options sticky and copy_every, and the need for sole access, belong to an app's data, and not to its code. So only
// a deploy can end them. This file carries them over to the version that a rollback puts in use.

// keepDataOptions records in the request of a rollback what protects the app's data now.
func (t *draftOrder) keepDataOptions() {
	if !t.ReusesVersion || t.IsRemoval() {
		return
	}
	kept := rollout.KeptOptions{IsSticky: t.DataGeneration == 0 && (t.DataNode != "" || t.awaitsData)}
	for _, node := range t.Nodes {
		kept.CopyEvery = cmp.Or(kept.CopyEvery, t.preflights[node].Data.UsedCopyEvery)
		kept.HasData = kept.HasData || t.preflights[node].Data.UsedHasData
	}
	t.To.App.Kept = kept
}

// keptOptions returns what a rollback has kept for the version of an app that this node uses.
func (a *apps) keptOptions(app config.App) rollout.KeptOptions {
	r := rolloutFor(a.rollouts.snapshot().Rollouts, a.subject(app.Name))
	for _, v := range []rollout.Version{r.Complete(), r.To} {
		if v.Number == app.Version {
			return v.App.Kept
		}
	}
	return rollout.KeptOptions{}
}

// usesData reports whether the version in use declares data, or has taken over such data in a rollback.
func (a *apps) usesData(name string) bool {
	used, isHere := a.local.Supervisor.Loaded().App(name)
	return isHere && (hasProtectedData(used) || a.keptOptions(used).HasData)
}

func (a *apps) loadedApp(name string) (app config.App, isHere bool) {
	app, isHere = a.local.Supervisor.Loaded().App(name)
	if isHere {
		app.CopyEvery = cmp.Or(a.keptOptions(app).CopyEvery, app.CopyEvery)
	}
	return app, isHere
}

// LoadedApp returns the version of an app that this node uses, with the copy_every that a rollback has kept.
func (p *Part) LoadedApp(name string) (app config.App, isHere bool) { return p.apps.loadedApp(name) }

// MustStaySticky reports whether an app stays sticky even if none of its written files needs that.
func (p *Part) MustStaySticky(app config.App) bool {
	return isStickyByData(app) || p.apps.keptOptions(app).IsSticky
}
