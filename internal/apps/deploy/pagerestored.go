package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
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
		for _, page := range d.oldPages.listBad(ctx, r) {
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
	pages := d.oldPages.listBad(ctx, r)
	if len(pages) == 0 {
		return err
	}
	return progress.WithAdvice(err, "The version in use has a bad page: "+strings.Join(pages, "; ")+". "+forwardAdvice)
}

// listBad requests the front pages of the version from before a roll-out, and describes the bad ones.
func (o *oldPages) listBad(ctx context.Context, r *rollout.Rollout) (pages []string) {
	for _, change := range r.Replicas {
		if change.Before == nil || !change.Before.HasDomain {
			continue
		}
		if fault := o.findFault(ctx, r, change.Program); fault != "" {
			pages = append(pages, fmt.Sprintf("the front page of %s %s", change.Program, fault))
		}
	}
	return limitLines(pages)
}

// findFault returns "" if the old front page of a program is good, or if no replica can be asked.
func (o *oldPages) findFault(ctx context.Context, r *rollout.Rollout, program process.Namespec) string {
	for _, replica := range findOldReplicas(o.deps.Scheduler.View(), program, r.To.Number) {
		q := pageQuery{Replica: replica.Name, Version: replica.Info.Replica.Version}
		switch response := o.askNode(ctx, replica.Nick, q); {
		case response == nil:
		case !response.IsGood():
			return "gives " + response.String()
		default:
			return ""
		}
	}
	return ""
}
