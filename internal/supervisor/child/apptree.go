package child

import (
	"slices"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// The replica of an app is its whole process tree. When its child has exited, the actor stops the descendants, and only
// then reports the exit to the state machine. Hence neither post_stop nor a successor runs alongside them.

// stopsTree reports whether the descendants of a child are stopped gracefully when it exits. A lease and kill_tree
// kill them at once instead.
func (a *Actor) stopsTree(s *session) bool {
	_, isReal := s.child.(*osChild)
	return isReal && a.machine.Spec().AppDefaults.StopsTree && !a.killsTree()
}

// stopTreeAndReportExit stops the descendants of the exited child, and reports its exit when they are gone.
func (a *Actor) stopTreeAndReportExit(exit SavedGroup) {
	a.survivors = a.stopDescendants(a.session, exit)
	_ = a.step(process.TreeStopping{}) // This event is never refused.
}

// stopDescendants begins or continues to stop the descendants of the child or of a parallel run. It arranges for
// handleSurvivorsGone to be called when they have exited.
func (a *Actor) stopDescendants(s *session, exit SavedGroup) *survivors {
	c := s.child.(*osChild)
	stop := &treeStop{
		plan:       a.machine.PlanTreeStop(exit.Leader),
		tree:       c.newAppTree(a.machine.Spec(), exit.Leader, slices.Concat(c.descendants, exit.Descendants)),
		isSignaled: exit.IsSignaled,
	}
	if s.isTreeKilled {
		stop.plan.Signal = syscall.SIGKILL
	}
	if exit.Descendants == nil && (exit.Status == process.Unwatched || c.system.subreaperErr != nil) {
		// The orphans have not become children of this daemon.
		stop.tree.kin.Seen = append(stop.tree.kin.Seen, leftover.Group(exit.Leader)...)
	}
	rest := &survivors{leader: exit.Leader, status: exit.Status, stopping: true, tree: true, stop: stop}
	stop.start(func() {
		a.mailbox.post(func() error { a.handleSurvivorsGone(rest); return nil })
	})
	rest.gone = stop.done
	return rest
}

// newAppTree returns the tree of a child that had the pid leader. seen lists known descendants. It may be called from
// any goroutine.
func (c *osChild) newAppTree(spec *process.Spec, leader int, seen []leftover.Process) *tree {
	t := &tree{
		system: c.system,
		name:   spec.Name,
		kin:    leftover.Lineage{Leader: leader, Parent: c.parent, Marker: c.marker, Pipes: c.outputPipes, Seen: seen},
	}
	t.kin.Scanner = &c.system.scanner
	// Parallel runs share their cgroup and their names, so neither identifies the descendants of one run.
	if spec.Overlap != process.OverlapAllow {
		t.cgroup = c.cgroup
		t.kin.Group = spec.Group
		t.kin.Name = spec.Name
	}
	return t
}

// recordOutputPipes notes the inodes of the pipes for stdout and stderr, by which descendants are recognized.
func (c *osChild) recordOutputPipes() {
	c.outputPipes = [2]uint64{inode(c.fds[Stdout]), inode(c.fds[Stderr])}
}
