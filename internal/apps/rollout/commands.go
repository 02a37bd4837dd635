package rollout

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// This file leads the commands that run once in the cluster: prepare_once and after.

// firstPresent returns the first of the nodes that can still get a task, or "".
func (c *Core) firstPresent(r *Rollout, nodes []string) string {
	for _, node := range nodes {
		if c.isPresent(r, node) {
			return node
		}
	}
	return ""
}

// beginMigration ends the phase Preparing. No other node replaces a lost Migrator, because that may be running the
// command on the other side of a partition.
func (c *Core) beginMigration(r *Rollout) {
	switch {
	case r.Subject.Kind() == App && r.Migrator == "":
		r.Phase = Changing
	case slices.Contains(r.LeftOut, r.migrator()), r.MigrationTimeout > 0 && !c.isUp(r.migrator()):
		node, command := r.migrator(), "deploy"
		if r.Subject.Kind() == Set {
			command = "apply"
		}
		r.startRollback(node, "the node that should run prepare_once "+c.describeAbsence(node)+": "+command+" again")
	default:
		r.Phase = Migrating
	}
}

// beginAfterCommand gives the after command to a node. Without such a command, the site check follows at once.
func (c *Core) beginAfterCommand(r *Rollout) {
	if len(r.AfterNodes) == 0 {
		r.beginSiteCheck()
		return
	}
	r.Stage = Finishing
	r.AfterNode = cmp.Or(c.firstPresent(r, r.AfterNodes), r.AfterNodes[0])
}

// awaitAfterCommand begins the site check once the after command has ended. The command is never repeated. If it has
// failed, or its node is lost, the version stays in use and the result is Degraded.
func (c *Core) awaitAfterCommand(r *Rollout) {
	failure := ""
	switch report := c.reportOf(r.AfterNode, r.Subject); {
	case report.isCurrent(r):
		failure = report.Error
	case c.isPresent(r, r.AfterNode):
		return
	default:
		failure = "the node " + c.describeAbsence(r.AfterNode)
	}
	if failure != "" {
		// Only the note has the command's output, because notifications quote the result.
		r.addNotes(r.AfterNode, progress.Message("the after command has failed: "+failure))
		r.AfterFailure = "the after command has failed on " + r.AfterNode
		r.Failing = append(slices.Clip(r.Failing), r.AfterFailure)
	}
	r.beginSiteCheck()
}
