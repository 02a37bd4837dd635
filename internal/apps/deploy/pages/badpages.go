package pages

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// WarnAboutPage returns a warning if the front page of a replica is bad. It returns "" if the page is good, or if the
// replica cannot be asked.
func (j *Judge) WarnAboutPage(ctx context.Context, r cluster.ReplicaView) string {
	q := pageQuery{Replica: r.Name, Version: r.Info.Replica.Version}
	response := j.old.askNode(ctx, r.Nick, q)
	if response == nil { // The cluster may learn that a replica is RUNNING just before its process manager shows it.
		wakeup.Sleep(ctx, maxPagePause)
		response = j.old.askNode(ctx, r.Nick, q)
	}
	if response == nil || response.IsGood() {
		return ""
	}
	return fmt.Sprintf("the front page of %s on %s gives %s; see supervisorctl logs %[1]s", r.Name, r.Nick, response)
}

// ListBadPages requests the front pages of the version from before a roll-out, and describes the bad ones.
func (j *Judge) ListBadPages(ctx context.Context, r *rollout.Rollout) (pages []string) {
	for _, change := range r.Replicas {
		if change.Before == nil || !change.Before.HasDomain {
			continue
		}
		if fault := j.old.findFault(ctx, r, change.Program); fault != "" {
			pages = append(pages, fmt.Sprintf("the front page of %s %s", change.Program, fault))
		}
	}
	return pages
}

// findFault returns "" if the old front page of a program is good, or if no replica can be asked.
func (o *oldPages) findFault(ctx context.Context, r *rollout.Rollout, program process.Namespec) string {
	for _, replica := range FindOldReplicas(o.deps.Scheduler.View(), program, r.To.Number) {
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
