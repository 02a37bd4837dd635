package child

import (
	"errors"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// With killasgroup a process is its whole process group. Its leader, which is the child, may end before the others: they are then children of
// the daemon, which is a subreaper, and so their end is told and their group id is not given to others before.

// killTime is how long processes that got SIGKILL may take to be gone before somebody stops waiting for them.
const killTime = 2 * time.Second

// survivors is a process group that has outlived its leader.
type survivors struct {
	leader int
	gone   chan struct{}      // closed when none is left
	status syscall.WaitStatus // of the leader
	// stopping is set when the leader ended because the process was to stop: it is STOPPED once they have gone, and until then the rules
	// of a stop hold for them. Those of a leader that ended by itself live on, as with Supervisor, until the process is started again, removed
	// or shut down.
	stopping bool
	tree     bool // see endTree
}

// groupKeeper is a Spawner that knows what its children leave behind.
type groupKeeper interface {
	// Outlived reports whether processes of the group of a child that has gone live on; then gone is called when none is left. It must not wait.
	// left tells that a daemon which was killed had left the child.
	Outlived(leader int, left bool, gone func()) bool
	// KillSurvivors sends them a signal. The error is ErrGone when none is left.
	KillSurvivors(leader int, sig syscall.Signal) error
}

// Outlived implements groupKeeper.
func (s *System) Outlived(leader int, left bool, gone func()) bool {
	end := func() {
		s.records.Gone(leader)
		gone()
	}
	left = left || s.subreaperErr != nil // In both cases, the survivors are not children of this process.
	switch {
	case !left && s.reaper.outlived(leader, end):
		return true
	case left && len(leftover.Group(leader)) > 0:
		s.leftGroups.Store(leader, true)
		s.followGroup(leader, end)
		return true
	}
	s.records.Gone(leader)
	return false
}

// followGroup waits for one process of a group after the other. They are no children of this one.
func (s *System) followGroup(leader int, gone func()) {
	rest := leftover.Group(leader)
	if len(rest) == 0 {
		s.leftGroups.Delete(leader)
		gone()
		return
	}
	s.watchLeft(rest[0].PID, rest[0].Started, func(syscall.WaitStatus) { s.followGroup(leader, gone) })
}

// KillSurvivors implements groupKeeper.
func (s *System) KillSurvivors(leader int, sig syscall.Signal) error {
	if _, left := s.leftGroups.Load(leader); !left {
		return s.reaper.killSurvivors(leader, sig)
	}
	if len(leftover.Group(leader)) == 0 {
		return ErrGone
	}
	return unix.Kill(-leader, sig)
}

// Orphans returns the processes that have outlived their program. It looks at all processes of the system.
func (s *System) Orphans() []leftover.Orphan { return leftover.Orphans(s.reaper.all) }

// all returns the children that somebody waits for.
func (r *reaper) all() map[int]bool {
	r.forks.Lock() // those that exist are known after that
	defer r.forks.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	pids := make(map[int]bool, len(r.children))
	for pid := range r.children {
		pids[pid] = true
	}
	return pids
}

// watchSurvivors takes note of what the leader has left behind, if anything.
func (a *Actor) watchSurvivors(leader int, status syscall.WaitStatus, stopping bool) {
	a.rest = a.findSurvivors(leader, status, stopping)
}

// findSurvivors returns what is left of the process group of a leader, or nil. survivorsGone is called at its end.
func (a *Actor) findSurvivors(leader int, status syscall.WaitStatus, stopping bool) *survivors {
	keeper, ok := a.cfg.Spawner.(groupKeeper)
	if !ok {
		return nil
	}
	rest := &survivors{leader: leader, gone: make(chan struct{}), status: status, stopping: stopping}
	if keeper.Outlived(leader, status == process.Unwatched, func() {
		close(rest.gone)
		a.mailbox.post(func() error { a.survivorsGone(rest); return nil })
	}) {
		return rest
	}
	return nil
}

// survivorsGone ends a stop that has waited for them.
func (a *Actor) survivorsGone(rest *survivors) {
	if a.rest != rest {
		a.endParallelGroup(rest)
		return
	}
	a.rest = nil
	if rest.stopping {
		a.endTree(rest.status)
	}
}

// killSurvivors sends a signal to what is left of the group.
func (a *Actor) killSurvivors(sig syscall.Signal) error {
	return a.cfg.Spawner.(groupKeeper).KillSurvivors(a.rest.leader, sig)
}

// endSurvivors kills what a former child has left behind, which may hold its port, and waits a moment until it has gone. It reports whether it has.
func (a *Actor) endSurvivors() bool {
	if a.rest == nil {
		return true
	}
	a.cfg.Logger.Warn("killing what is left of the process group of '" + a.machine.Spec().Name + "' with SIGKILL")
	if err := a.killSurvivors(syscall.SIGKILL); err != nil && !errors.Is(err, ErrGone) && !errors.Is(err, unix.ESRCH) {
		a.cfg.Logger.Error("unable to kill the process group of '"+a.machine.Spec().Name+"'", "error", err)
		return false
	}
	select {
	case <-a.rest.gone:
		a.rest = nil
		return true
	case <-time.After(killTime):
		return false
	}
}

// exited is the end of the child. With killasgroup a process that is to end goes on until the last of its group has ended.
func (a *Actor) exited(status syscall.WaitStatus) {
	spec := a.machine.Spec()
	stopping := a.machine.Ending()
	if spec.KillAsGroup && (stopping || !a.killsTree()) {
		a.watchSurvivors(a.machine.PID(), status, stopping)
		if stopping && a.rest != nil {
			a.session.stdin = nil
			a.session.child.Close(Stdin) // some end by that
			return
		}
	}
	a.endTree(status)
}
