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
	return slices.Concat(a.describeStickiness(ctx, r, app, former), a.describeNoSpread(ctx, r, app, former),
		a.describeSharing(ctx, r, app, former))
}

// describeNoSpread returns a note that explains why an app's files keep all replicas on this node. Only the first
// version that could otherwise use several nodes gets the note.
func (a *apps) describeNoSpread(ctx context.Context, r *rollout.Rollout, app, former config.App) []progress.Note {
	beginsToSpread := app.IsSpread && !former.IsSpread && len(r.CodeNodes) > 1
	if !beginsToSpread || app.Sticky != config.StickyAuto || r.DataNode != a.local.NodeName {
		return nil
	}
	found, _ := a.survey(ctx, app.Name, survey.Auto)
	files := found.Select(survey.Auto, survey.Refuse)
	if len(files) == 0 {
		return nil
	}
	return progress.Messages("note: the app has written " + survey.Describe(files[:1]) + "; " +
		ops.ExplainNoSpread(app.Name, r.DataNode))
}

// describeStickiness returns a note if plain files have begun to keep an app on this node, or if its new data will.
func (a *apps) describeStickiness(ctx context.Context, r *rollout.Rollout, app, former config.App) []progress.Note {
	runsHere := slices.Contains(findServiceNodes(a.scheduler.View().ProgramsOf(app.Name)), a.local.NodeName)
	wasSticky := r.DataNode != "" && a.rollouts.snapshot().replaced[r.Subject].DataNode != ""
	if !runsHere || wasSticky || r.DataGeneration > 0 || !a.sticksToFiles(app) {
		return nil
	}
	const effect = ", so it waits for this node instead of failing over; " +
		"if you can afford to lose such files, list them in disposable, or set sticky=false"
	found, _ := a.survey(ctx, app.Name, survey.Auto)
	hadRule := former.SticksToFiles() && former.DeclaresData()
	switch files := found.Select(survey.Auto, survey.Refuse); {
	case slices.ContainsFunc(files, survey.Finding.IsSQLiteData):
	case len(files) > 0:
		return progress.Messages("note: the app is sticky because of " + survey.Describe(files[:1]) + effect)
	case app.DeclaresData() && !hadRule:
		return progress.Messages("note: the app becomes sticky once it writes a file in its data or HOME" + effect)
	}
	return nil
}

// describeSharing returns a note if spare processes will use an app's data during deploys, and isDataNews is true.
func (a *apps) describeSharing(ctx context.Context, r *rollout.Rollout, app, former config.App) []progress.Note {
	var sections []string
	for _, t := range a.local.Supervisor.Loaded().ReplicaTemplates() {
		if t.Name().Group == app.Name && t.DoublesInDeploys() {
			sections = append(sections, "[program:"+t.Program+"]")
		}
	}
	if len(sections) == 0 || !a.isDataNews(ctx, r, app, former) {
		return nil
	}
	return progress.Messages("note: two processes will share the app's data during deploys, so an app that keeps its " +
		"state in memory loses writes; to prevent that, set max_per_node=1 in " + listNames(sections))
}

// isDataNews reports whether the user may not know yet that an app has data on this node. The result is true for the
// first version that is sticky for another reason than plain files, for the first version that shares files which the
// app has written, and while the app keeps guarded files in HOME.
func (a *apps) isDataNews(ctx context.Context, r *rollout.Rollout, app, former config.App) bool {
	if r.DataNode != "" && r.DataNode != a.local.NodeName {
		return false
	}
	isClaimed := r.From.Number == 0 || r.DataGeneration > 0
	sticksForOtherReason := func() bool { return isClaimed || !app.SticksToFiles() || a.hasSQLiteData(ctx, app.Name) }
	if r.DataNode != "" && sticksForOtherReason() {
		// sticky=auto and data move can also make an app sticky between two roll-outs.
		previous, isKnown := a.rollouts.snapshot().replaced[r.Subject]
		hasBecomeSticky := isKnown && previous.DataNode == ""
		return isClaimed || hasBecomeSticky
	}
	if r.From.Number > 0 && len(former.Shared) == 0 && len(app.Shared) > 0 && a.hasWrittenData(app.Name, nil) {
		return true
	}
	found, _ := a.survey(ctx, app.Name, survey.Spare)
	return len(found.Select(survey.Spare, survey.Warn)) > 0
}

func (a *apps) hasSQLiteData(ctx context.Context, name string) bool {
	found, _ := a.survey(ctx, name, survey.Failover)
	return slices.ContainsFunc(found.Findings, survey.Finding.IsSQLiteData)
}
