package child

import (
	"slices"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Where process.TreeRule says so, a process is its whole tree. When its child has exited, the actor stops the
// descendants, and only then reports the exit to the state machine. Hence neither post_stop nor a successor runs
// alongside them.

// mayStopTree reports whether the descendants of a child can be stopped gracefully. A lease and kill_tree kill them at
// once instead.
func (a *Actor) mayStopTree(s *session) bool {
	_, isReal := s.child.(*osChild)
	return isReal && !a.killsTree()
}

// stopsTree reports whether the descendants of the child or parallel run with a pid are stopped if it exits now.
func (a *Actor) stopsTree(s *session, pid int) bool {
	return a.machine.StopsTree(pid) && a.mayStopTree(s)
}

// SetOptOuts replaces the OptOuts of the process. It does not block.
func (a *Actor) SetOptOuts(o process.OptOuts) { a.postEvent(process.SetOptOuts{OptOuts: o}) }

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
		tree:       c.newRunTree(a.machine.Spec(), exit.Leader, slices.Concat(c.descendants, exit.Descendants)),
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

// newRunTree returns the tree of a child that had the pid leader. seen lists known descendants. It may be called from
// any goroutine.
func (c *osChild) newRunTree(spec *process.Spec, leader int, seen []leftover.Process) *tree {
	t := &tree{
		system: c.system,
		name:   spec.Name,
		kin:    leftover.Lineage{Leader: leader, Parent: c.parent, Marker: c.marker, Pipes: c.outputPipes, Seen: seen},
	}
	t.kin.Scanner = &c.system.scanner
	// Parallel runs share their cgroup and their names, so neither identifies the descendants of one run.
	if spec.Overlap == process.OverlapAllow {
		return t
	}
	t.kin.Group = spec.Group
	t.kin.Name = spec.Name
	if spec.TreeRule() == process.TreeEndsAlways {
		t.cgroup = c.cgroup
	}
	if !spec.IsInApp() { // Processes that an earlier run has detached must keep running.
		t.kin.Since = c.since
	}
	return t
}

// recordOutputPipes notes the inodes of the pipes for stdout and stderr, by which descendants are recognized.
func (c *osChild) recordOutputPipes() {
	c.outputPipes = [2]uint64{inode(c.fds[Stdout]), inode(c.fds[Stderr])}
}
