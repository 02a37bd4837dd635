package child

import (
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// treeStop gracefully stops the descendants of a child that has exited. It signals each of them once, and waits until
// none is left or kill is called. Processes that they start in the meantime get no stop signal, because those may be
// part of an orderly shutdown. The methods do not block and may be called from any goroutine.
type treeStop struct {
	plan process.TreeStop
	// done is closed when all descendants have exited.
	done chan struct{}

	mu   sync.Mutex
	tree *tree
	// isSignaled is true once the descendants have got the stop signal.
	isSignaled bool
	// isOver is true once the wait has ended, because of kill, freeze or the exit of the last descendant.
	isOver bool
}

// start begins the stop, and calls gone when all descendants have exited.
func (s *treeStop) start(gone func()) {
	s.done = make(chan struct{})
	s.tree.gone = func() {
		close(s.done)
		gone()
	}
	if s.plan.Signal == syscall.SIGKILL {
		s.kill()
		return
	}
	if s.plan.Grace > 0 {
		time.AfterFunc(s.plan.Grace, s.kill)
	}
	s.tree.system.Go(s.watch)
}

// watch searches for the descendants, and runs again when one of them has exited. Only one call is active at a time.
func (s *treeStop) watch() {
	rest := s.tree.findRemaining()
	if len(rest) == 0 {
		// A search misses a process whose parent forks it and exits while /proc is being read.
		rest = s.tree.findRemaining()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isOver {
		return
	}
	if len(rest) == 0 {
		s.isOver = true
		s.tree.finish()
		return
	}
	s.tree.kin.Seen = rest // Some descendants cannot be identified after their parents have exited.
	if !s.isSignaled {
		s.isSignaled = true
		s.signal(rest)
	}
	s.tree.system.watchForeign(rest[0].PID, rest[0].Started, func(syscall.WaitStatus) { s.watch() })
}

func (s *treeStop) signal(descendants []leftover.Process) {
	for _, p := range descendants {
		group, _ := unix.Getpgid(p.PID) // An error means that the process has just exited.
		if !s.plan.SkipsGroup || group != s.tree.kin.Leader {
			p.Signal(s.plan.Signal)
		}
		if leftover.Stopped(p.PID) {
			p.Signal(syscall.SIGCONT) // A suspended process handles signals only after it continues.
		}
	}
}

// kill ends the wait and sends SIGKILL to the remaining descendants.
func (s *treeStop) kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isOver {
		s.isOver = true
		s.tree.startKilling()
	}
}

// freeze ends the wait, and adds to saved what the next binary needs to continue the stop.
func (s *treeStop) freeze(saved *SavedGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isOver = true
	saved.IsSignaled = s.isSignaled
	saved.Descendants = s.tree.kin.Seen
}
