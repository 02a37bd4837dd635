package rollout

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// startRollback switches the roll-out to the phase RollingBack. Every rollback starts here. failedNode is the
// node that caused the rollback, or "" if no single node did.
func (r *Rollout) startRollback(failedNode, reason string) {
	r.Phase = RollingBack
	r.Stage = InTurn
	r.Round = 0
	r.FailedNode = failedNode
	r.Reason = reason
	r.Failure = progress.Failure{}
	r.Failing = nil
}

// Abort starts the rollback of the subject's current roll-out at a user's request, and returns the roll-out.
// The request outranks the roll-out, even if the other side of a partition completes that later.
func (c *Core) Abort(subject Subject, by caller.Caller, now time.Time) (r Rollout, err error) {
	known := c.rollouts[subject]
	if known == nil || known.Phase > RollingBack {
		return r, errors.New("the roll-out is ending or has ended; try again")
	}
	if known.IsFinal || known.IsRollback {
		return r, &BusyError{Rollout: *known}
	}
	r = *known
	if r.Phase.allowsRollback() {
		reason := "a rollback was requested with --back"
		if IsOfApp(r) {
			reason = "a rollback was requested"
		}
		r.startRollback("", reason)
		if name := by.String(); name != "" {
			r.Reason += " by " + name
		}
	}
	r.FromClock = c.cfg.Clock.Next(now.UnixMicro())
	c.merge(r)
	return r, nil
}

// advanceRollback waits for the changed nodes to roll back, starting with the node that changed
// last. A node that is down is skipped, and performs its rollback when it returns.
func (c *Core) advanceRollback(r *Rollout) {
	if r.RolledBackNodes == r.StartedNodes {
		c.endRollback(r)
		return
	}
	node := r.Nodes[r.StartedNodes-r.RolledBackNodes-1]
	report := c.reportOf(node, r.Subject)
	if !report.isCurrent(r) && c.isUp(node) {
		return
	}
	r.RolledBackNodes++
	if report.isCurrent(r) {
		r.addNotes(node, report.notes()...)
	}
	switch {
	case !report.isCurrent(r):
		warning := "warning: the node is lost, and rolls back when it returns; if only its daemon ended, its programs " +
			"may still run " + r.Subject.Title(r.To)
		r.addNotes(node, progress.Message(warning))
	case report.Error != "":
		r.addRollbackError(node, report.Error)
	}
}

// endRollback ends the rollback once the Master has restarted the processes that ran before the roll-out.
func (c *Core) endRollback(r *Rollout) {
	uninformed := c.findUninformed(r)
	switch {
	case slices.ContainsFunc(uninformed, c.isUp):
		return // Such a node either confirms the rollback soon, or turns out to be cut off.
	case r.StartedNodes == 0:
		// No node has changed its version, but a migration may still be running. Wait for it, because
		// migrations are never cancelled.
		if c.isUp(r.migrator()) && !c.reportOf(r.migrator(), r.Subject).isCurrent(r) {
			return
		}
	case r.Stage == InTurn:
		r.Stage = Starting
		return
	default:
		report := c.reportOf(c.cfg.Self, r.Subject)
		if !report.isCurrent(r) {
			return
		}
		if report.Error != "" {
			r.addRollbackError(c.cfg.Self, report.Error)
		}
	}
	r.Uninformed = uninformed
	r.markRolledBack()
}

// markRolledBack sets the phase in which a rollback ends.
func (r *Rollout) markRolledBack() {
	r.Phase = RolledBack
	r.Stage = InTurn
	if r.RollbackErrors != "" {
		r.Phase = RollbackFailed
	}
}

func (r *Rollout) addRollbackError(node, reason string) {
	r.RollbackErrors = strings.TrimSpace(fmt.Sprintf("%s\n%s: %s", r.RollbackErrors, node, reason))
}

// isRollbackDue reports whether the rollback has reached the given node, so that it must run the previous
// version.
func (r *Rollout) isRollbackDue(node string) bool {
	return r.Phase == RolledBack || r.Phase == RollbackFailed ||
		r.Phase == RollingBack && (r.hasTurnToReturn(node) || r.returnsEarly(node))
}
