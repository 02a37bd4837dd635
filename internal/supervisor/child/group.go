package child

import (
	"errors"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// With killasgroup, a supervised process consists of its whole process group. The child, which leads the group,
// may exit before the other members. They then become children of the daemon, which is a subreaper. The daemon
// therefore sees their exits, and the kernel cannot reuse the group ID before that.

// killTimeout is how long the actor waits for processes to exit after SIGKILL.
const killTimeout = 2 * time.Second

// survivors is a process group that has outlived its leader.
type survivors struct {
	leader int
	// gone is closed when the last member of the group has exited.
	gone chan struct{}
	// status is the exit status of the group leader.
	status syscall.WaitStatus
	// stopping is set if the leader exited during a stop. The stop then continues until the whole group has
	// exited, and only then is the process STOPPED. If the leader exited by itself, the other members keep
	// running, as in Supervisor, until the process is started again, removed or shut down.
	stopping bool
	// tree is set if all descendants are being ended, not only the process group.
	tree bool
	// stop is the graceful stop of the descendants, or nil.
	stop *treeStop
}

// freeze returns the state for an in-place upgrade.
func (r *survivors) freeze() *SavedGroup {
	saved := &SavedGroup{Leader: r.leader, Status: r.status, Stopping: r.stopping, Tree: r.tree}
	if r.stop != nil {
		r.stop.freeze(saved)
	}
	return saved
}

// groupTracker is implemented by a Spawner that can track process groups whose leader has exited.
type groupTracker interface {
	// Outlived reports whether the process group of an exited leader still has members. If so, it calls gone
	// when the last one has exited, and gone must not block. isAdopted is true if the leader was started by an
	// earlier daemon that was killed.
	Outlived(leader int, isAdopted bool, gone func()) bool
	// KillSurvivors signals the remaining members of the group. It returns ErrGone if there are none.
	KillSurvivors(leader int, sig syscall.Signal) error
}

// Outlived implements groupTracker.
func (s *System) Outlived(leader int, isAdopted bool, gone func()) bool {
	end := func() {
		s.records.Gone(leader)
		gone()
	}
	// Without a subreaper, as after an adoption, the survivors are not children of this daemon.
	isAdopted = isAdopted || s.subreaperErr != nil
	switch {
	case !isAdopted && s.reaper.outlived(leader, end):
		return true
	case isAdopted && len(leftover.Group(leader)) > 0:
		s.foreignGroups.Store(leader, true)
		s.followGroup(leader, end)
		return true
	}
	s.records.Gone(leader)
	return false
}

// followGroup calls gone when a process group is empty. The members are not children of this daemon, so it
// watches them one at a time.
func (s *System) followGroup(leader int, gone func()) {
	rest := leftover.Group(leader)
	if len(rest) == 0 {
		s.foreignGroups.Delete(leader)
		gone()
		return
	}
	s.watchForeign(rest[0].PID, rest[0].Started, func(syscall.WaitStatus) { s.followGroup(leader, gone) })
}

// KillSurvivors implements groupTracker.
func (s *System) KillSurvivors(leader int, sig syscall.Signal) error {
	if _, isAdopted := s.foreignGroups.Load(leader); !isAdopted {
		return s.reaper.killSurvivors(leader, sig)
	}
	if len(leftover.Group(leader)) == 0 {
		return ErrGone
	}
	return unix.Kill(-leader, sig)
}

// Orphans returns the processes that have outlived their program. It looks at all processes of the system.
func (s *System) Orphans() []leftover.Orphan { return leftover.Orphans(s.reaper.trackedPIDs) }

// trackedPIDs returns the pids of all children that have an exit callback.
func (r *reaper) trackedPIDs() map[int]bool {
	// Taking the write lock waits until all forks in progress have registered their children.
	r.forks.Lock()
	defer r.forks.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	pids := make(map[int]bool, len(r.children))
	for pid := range r.children {
		pids[pid] = true
	}
	return pids
}

// watchSurvivors records the members of the leader's process group that are still running, if any.
func (a *Actor) watchSurvivors(leader int, status syscall.WaitStatus, stopping bool) {
	a.survivors = a.findSurvivors(leader, status, stopping)
}

// findSurvivors returns the remaining process group of an exited leader, or nil if the group is empty. It
// arranges for handleSurvivorsGone to be called when the last member exits.
func (a *Actor) findSurvivors(leader int, status syscall.WaitStatus, stopping bool) *survivors {
	keeper, ok := a.cfg.Spawner.(groupTracker)
	if !ok {
		return nil
	}
	rest := &survivors{leader: leader, gone: make(chan struct{}), status: status, stopping: stopping}
	if keeper.Outlived(leader, status == process.Unwatched, func() {
		close(rest.gone)
		a.mailbox.post(func() error { a.handleSurvivorsGone(rest); return nil })
	}) {
		return rest
	}
	return nil
}

// handleSurvivorsGone completes a stop that was waiting for the process group or tree to exit.
func (a *Actor) handleSurvivorsGone(rest *survivors) {
	if a.parallel.launch != nil { // See pumpRun.
		a.parallel.deferred = append(a.parallel.deferred, rest)
		return
	}
	if a.survivors != rest {
		a.endParallelGroup(rest)
		return
	}
	a.survivors = nil
	if rest.stopping {
		a.killTreeAndReportExit(rest.status)
	}
}

// killSurvivors sends a signal to the remaining members of the process group.
func (a *Actor) killSurvivors(sig syscall.Signal) error {
	if stop := a.survivors.stop; stop != nil && sig == syscall.SIGKILL {
		stop.kill()
		return nil
	}
	return a.cfg.Spawner.(groupTracker).KillSurvivors(a.survivors.leader, sig)
}

// killSurvivorsAndWait kills the remaining process group of an earlier child, which may still hold a port. It
// waits up to killTimeout and reports whether the group is gone.
func (a *Actor) killSurvivorsAndWait() bool {
	if a.survivors == nil {
		return true
	}
	a.cfg.Logger.Warn("killing what is left of the process group of '" + a.machine.Spec().Name + "' with SIGKILL")
	if err := a.killSurvivors(syscall.SIGKILL); err != nil && !errors.Is(err, ErrGone) && !errors.Is(err, unix.ESRCH) {
		a.cfg.Logger.Error("unable to kill the process group of '"+a.machine.Spec().Name+"'", "error", err)
		return false
	}
	select {
	case <-a.survivors.gone:
		a.survivors = nil
		return true
	case <-time.After(killTimeout):
		return false
	}
}

// handleChildExit handles the exit of the child. With killasgroup, a stop continues until the whole process
// group has exited.
func (a *Actor) handleChildExit(status syscall.WaitStatus) {
	if a.machine.StopsTreeAfter(status) && a.mayStopTree(a.session) {
		a.stopTreeAndReportExit(SavedGroup{Leader: a.machine.PID(), Status: status})
		return
	}
	spec := a.machine.Spec()
	stopping := a.machine.IsStopping()
	if spec.KillAsGroup && (stopping || !a.killsTree()) {
		a.watchSurvivors(a.machine.PID(), status, stopping)
		if stopping && a.survivors != nil {
			a.session.stdin = nil
			a.session.child.Close(Stdin) // Some programs exit when their stdin is closed.
			return
		}
	}
	a.killTreeAndReportExit(status)
}
