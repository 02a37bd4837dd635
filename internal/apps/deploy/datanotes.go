package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// This file builds the notes that a deploy prints about an app's data. The parameter former is the version that the
// roll-out has replaced. The functions ignore survey errors, because the files found before an error are still valid.

func (d *driver) describeData(ctx context.Context, r *rollout.Rollout, former config.App) []progress.Note {
	a, isApp := d.kinds[r.Subject.Kind()].(*apps)
	if !isApp {
		return nil
	}
	app, _ := a.local.Supervisor.Loaded().App(r.Subject.Name())
	return slices.Concat(a.describeStickiness(ctx, r, app), a.describeNoSpread(ctx, r, app, former))
}

// describeNoSpread returns a note that explains why an app's files keep all replicas on this node. Only the first
// version that could otherwise use several nodes gets the note.
func (a *apps) describeNoSpread(ctx context.Context, r *rollout.Rollout, app, former config.App) []progress.Note {
	beginsToSpread := app.IsSpread && !former.IsSpread && len(r.CodeNodes) > 1
	if !beginsToSpread || app.Sticky != config.StickyAuto || r.DataNode != a.local.NodeName {
		return nil
	}
	if isStickyByData(app) {
		return progress.Messages("note: " + ops.ExplainNoSpread(app.Name, r.DataNode))
	}
	found, _ := a.survey(ctx, app.Name, survey.Auto)
	files := found.Select(survey.Auto, survey.Refuse)
	if len(files) == 0 {
		return nil
	}
	return progress.Messages("note: the app has written " + survey.Describe(files[:1]) + "; " +
		ops.ExplainNoSpread(app.Name, r.DataNode))
}

// describeStickiness returns a note if plain files have begun to keep an app on this node.
func (a *apps) describeStickiness(ctx context.Context, r *rollout.Rollout, app config.App) []progress.Note {
	runsHere := slices.Contains(findServiceNodes(a.scheduler.View().ProgramsOf(app.Name)), a.local.NodeName)
	wasSticky := r.DataNode != "" && a.rollouts.snapshot().replaced[r.Subject].DataNode != ""
	if !runsHere || wasSticky || r.DataGeneration > 0 || isStickyByData(app) || !a.sticksToFiles(app) {
		return nil
	}
	const effect = ", so it waits for this node instead of failing over; " +
		"if you can afford to lose such files, list them in disposable, or set sticky=false"
	found, _ := a.survey(ctx, app.Name, survey.Auto)
	files := found.Select(survey.Auto, survey.Refuse)
	if len(files) == 0 || slices.ContainsFunc(files, survey.Finding.IsSQLiteData) {
		return nil
	}
	return progress.Messages("note: the app is sticky because of " + survey.Describe(files[:1]) + effect)
}
