package deploy

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// This file tells the user if a failed roll-out leaves the site with a bad page.

const forwardAdvice = "To go forward, deploy a corrected version that works with the data as it is now. " +
	"If the cause is an outage, a secret or maintenance mode, resolve that first"

// describeRestoredSite returns the warnings of a Rollback task about bad pages. The gate knows only the replicas that
// have restarted, so the first node, which rolls back last, also requests the pages.
func (d *driver) describeRestoredSite(ctx context.Context, r *rollout.Rollout) []progress.Note {
	notes := d.warnAboutRestoredPages(r)
	first := slices.IndexFunc(r.Nodes, r.TakesPart)
	isLastToReturn := r.Phase == rollout.RollingBack && first >= 0 && r.Nodes[first] == d.deps.NodeName
	if len(notes) == 0 && isLastToReturn {
		for _, page := range limitLines(d.pages.ListBadPages(ctx, r)) {
			notes = append(notes, progress.Message("warning: the restored version has a bad page: "+page))
		}
	}
	if len(notes) == 0 {
		return nil
	}
	return append(notes, progress.Message("warning: the rollback has not repaired the site. "+forwardAdvice))
}

// adviseOnBadPages adds advice to err if the version in use has a bad front page. It is for tasks that run before any
// replica changes, because no Rollback task follows them to give that advice.
func (d *driver) adviseOnBadPages(ctx context.Context, r *rollout.Rollout, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	pages := limitLines(d.pages.ListBadPages(ctx, r))
	if len(pages) == 0 {
		return err
	}
	return progress.WithAdvice(err, "The version in use has a bad page: "+strings.Join(pages, "; ")+". "+forwardAdvice)
}
