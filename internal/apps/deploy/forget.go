package deploy

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// This file frees what the driver holds in memory for finished roll-outs, removed apps and removed nodes.

// maxFollowedAbsent limits how many subjects without a version keep their output and previous roll-out for clients that
// still follow them. A subject, such as an app, has no version after an undeploy or a failed first deploy.
const maxFollowedAbsent = 8

// forgetFinished drops the state of the roll-outs that have finished on this node. The caller must hold mu, and must not
// have published the snapshot yet.
func (d *driver) forgetFinished(now *snapshot) {
	var absent []*rollout.Rollout
	unfinished := map[rollout.ID]bool{}
	for subject, r := range now.revisions {
		held := now.Inventories[subject]
		if !r.Phase.Ended() || held.Trial != nil || held.Unsure || d.cancels[subject] != nil {
			unfinished[r.ID] = true
			continue
		}
		delete(d.runningBefore, subject)
		delete(d.origins, subject)
		if r.Complete().Number == 0 {
			absent = append(absent, r)
		}
	}
	d.pages.Retain(unfinished)
	slices.SortFunc(absent, func(a, b *rollout.Rollout) int {
		return cmp.Or(cmp.Compare(b.ID.StartedAt, a.ID.StartedAt), cmp.Compare(b.Clock, a.Clock))
	})
	for _, r := range absent[min(len(absent), maxFollowedAbsent):] {
		delete(now.replaced, r.Subject)
		d.commands.output.discard(r.Subject)
	}
}

// forgetNodes removes the reports of former cluster members from the roll-out core.
func (d *driver) forgetNodes(before, now members) {
	isMember := map[string]bool{}
	for _, node := range slices.Concat(now.up, now.down) {
		isMember[node] = true
	}
	for _, node := range slices.Concat(before.up, before.down) {
		if !isMember[node] {
			d.dispatch(func(c *rollout.Core) { c.ForgetNode(node) })
		}
	}
}
