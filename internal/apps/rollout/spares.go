package rollout

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// A program with a domain changes beside a [cluster.Spare]. The spare's node soaks the spare before it stops a replica.
// The nodes before it have no serving replica to stop, and the nodes after it get no turn until the spare has passed.

// FailedSpares names the spares without which a node wants to continue a roll-out.
type FailedSpares struct {
	Rollout ID       `json:"rollout"`
	Names   []string `json:"names"`
}

// ToleratesFailedSpare reports whether the user has asked for the roll-out to continue if a spare fails.
func (o *Request) ToleratesFailedSpare() bool { return o.IsForced || o.IsSpareOptional }

// SparesOn returns the changes for which a node should run a spare.
func (r *Rollout) SparesOn(node string) (changes []cluster.ReplicaChange) {
	for _, change := range r.Replicas {
		if r.wantsSpare(&change) && change.Spare.Node == node {
			changes = append(changes, change)
		}
	}
	return changes
}

// wantsSpare reports whether a change has a spare that the roll-out has not given up.
func (r *Rollout) wantsSpare(change *cluster.ReplicaChange) bool {
	return change.Spare != nil && r.TakesPart(change.Spare.Node) &&
		!slices.Contains(r.DroppedSpares, change.SpareName().String())
}

// limitTurnsBySpares returns the number of leading entries of Nodes that wait for no spare on an earlier node.
func (c *Core) limitTurnsBySpares(r *Rollout) int {
	for i := r.HealthyNodes; i < len(r.Nodes); i++ {
		node := r.Nodes[i]
		hasPassed := c.hasBegunSoak(r, node) || c.reportOf(node, r.Subject).isCurrent(r)
		if !hasPassed && len(r.SparesOn(node)) > 0 {
			return i + 1
		}
	}
	return len(r.Nodes)
}

// DropSpare asks the Master to remove a spare from the Try task that is running for subject. The task continues without
// the spare.
func (c *Core) DropSpare(subject Subject, name string) {
	task := c.tasks[subject]
	if task.Action != Try {
		return
	}
	failed := c.failedSpares[subject]
	if failed.Rollout != task.Rollout.ID {
		failed = FailedSpares{Rollout: task.Rollout.ID}
	}
	failed.Names = append(slices.Clip(failed.Names), name)
	c.failedSpares[subject] = failed
	c.notify(c.master)
}

// collectFailedSpares drops the spares that their nodes have given up. Only the Master calls it.
func (c *Core) collectFailedSpares(r *Rollout) {
	for _, change := range r.Replicas {
		if r.Phase != Changing || !r.wantsSpare(&change) {
			continue
		}
		failed := c.updates[change.Spare.Node].FailedSpares[r.Subject]
		if change.Spare.Node == c.cfg.Self {
			failed = c.failedSpares[r.Subject]
		}
		if name := change.SpareName().String(); failed.Rollout == r.ID && slices.Contains(failed.Names, name) {
			r.DroppedSpares = append(slices.Clip(r.DroppedSpares), name)
		}
	}
}

// describeLostSpares returns a warning for each spare whose node is lost. The replicas of a sick node get a spare when
// they move.
func (r *Rollout) describeLostSpares() (lines []string) {
	for _, change := range r.Replicas {
		if change.Spare != nil && !r.TakesPart(change.Spare.Node) && !r.IsSick(change.Spare.Node) {
			change.OmitSpare(fmt.Sprintf("%s is left out", change.Spare.Node))
			lines = append(lines, "warning: "+change.DescribeNoSpare())
		}
	}
	return lines
}
