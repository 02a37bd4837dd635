package deploy

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/deploy/pages"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

func (d *driver) listProgramsOf(app rollout.Subject) (programs []process.Namespec) {
	for _, p := range d.deps.Scheduler.View().ProgramsOf(app.Name()) {
		programs = append(programs, p.Name)
	}
	return programs
}

// checkSite carries out the CheckSite task.
func (d *driver) checkSite(ctx context.Context, r *rollout.Rollout) rollout.Outcome {
	programs := d.listProgramsOf(r.Subject)
	terms := pages.SiteTerms{NewPages: r.ListNewPages()}
	if r.RequiresOldPages() {
		terms.Required = r.PagesBefore
	}
	for _, program := range programs {
		if response := r.FindPageBefore(program); response != nil {
			terms.Before = append(terms.Before, rollout.PageBefore{Program: program, Response: *response})
		}
	}
	result, err := d.pages.SiteCheck().Conclude(ctx, programs, terms)
	o := rollout.Outcome{Err: err, Failing: limitLines(result.Failures)}
	for _, text := range limitLines(result.Warnings) {
		o.Notes = append(o.Notes, progress.Message("warning: "+text))
	}
	return o
}
