package child

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// reaper collects the exits of all children of the daemon. It does so between forks and between signals: an exit is never seen
// before its child is known, and no signal goes to a pid that has been reaped and may be somebody else's by now. Forks do not wait for
// each other, which would double the time of a thousand, and nobody waits for the exec that follows one.
type reaper struct {
	logger *slog.Logger
	born   chan struct{} // has a token when there is a new child

	forks     sync.RWMutex // held for reading by each fork until its child is known, for writing by reap
	stopped   bool         // of forks
	mu        sync.Mutex   // taken after forks
	children  map[int]exitFunc
	signalled []int          // children that got a signal since the last collect
	outlive   map[int]func() // by the pid of a leader that has gone: who is told when the last of its process group has
}

// exitFunc is told how a child has ended, and what it has taken.
type exitFunc = func(syscall.WaitStatus, syscall.Rusage)

func newReaper(logger *slog.Logger) *reaper {
	return &reaper{
		logger: logger, born: make(chan struct{}, 1), children: make(map[int]exitFunc), outlive: make(map[int]func()),
	}
}

// run reaps until stop is closed. Children that have died before are reaped at once.
func (r *reaper) run(stop <-chan struct{}) {
	r.reap()
	go r.watch(stop)
	<-stop
	r.forks.Lock()
	defer r.forks.Unlock()
	r.stopped = true
}

// watch reaps children as they end. It needs a thread, for all children together: SIGCHLD may never come, as the kernel gives it to the thread that has
// forked the child, and that may hang on a disk by then. After stop it returns with the next end of a child.
func (r *reaper) watch(stop <-chan struct{}) {
	for {
		switch err := unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOWAIT, nil); {
		case errors.Is(err, unix.EINTR):
		case err == nil && !r.reap(), err != nil && !r.awaitChild(stop):
			return
		}
		runtime.Gosched() // the actors go on at once on this thread, which is awake
	}
}

// awaitChild waits until this process may have a child again. It returns false after stop.
func (r *reaper) awaitChild(stop <-chan struct{}) bool {
	orphans := make(chan os.Signal, 1) // pid 1 gets children that it has not forked; their signal goes to the main thread, which never hangs
	signal.Notify(orphans, syscall.SIGCHLD)
	defer signal.Stop(orphans)
	if unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil) == nil { // one came before the signal was asked for
		return true
	}
	select {
	case <-r.born:
	case <-orphans:
	case <-stop:
		return false
	}
	return true
}

// reap takes all exits. It returns false when they are for the next image of the daemon.
func (r *reaper) reap() bool {
	r.forks.Lock()
	defer r.forks.Unlock()
	if r.stopped {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.collect()
	for leader, gone := range r.outlive {
		if !hasGroup(leader) {
			delete(r.outlive, leader)
			gone()
		}
	}
	return true
}

// collect takes exits, at least one if there is any; mu is held. To find any child that has ended, the kernel walks all children. So those that got a
// signal are asked for by their pids first.
func (r *reaper) collect() {
	found := false
	for _, pid := range r.signalled {
		found = r.take(pid) || found
	}
	r.signalled = nil
	for !found && r.take(anyChild) {
	}
}

const anyChild = -1

// take reaps a child, and reports whether it had ended.
func (r *reaper) take(pid int) bool {
	var status syscall.WaitStatus
	var usage syscall.Rusage
	pid, err := syscall.Wait4(pid, &status, syscall.WNOHANG, &usage) // it never waits, so no signal interrupts it
	if err != nil || pid <= 0 {
		return false
	}
	if exited, ok := r.children[pid]; ok {
		delete(r.children, pid)
		exited(status, usage)
	} else {
		_, how := process.ExitText(status)
		r.logger.Info(fmt.Sprintf("reaped unknown pid %d (%s)", pid, how))
	}
	return true
}

// fork starts a child; exited is called once with its status and must not wait.
func (r *reaper) fork(start func() (pid int, err error), exited exitFunc) (int, error) {
	r.forks.RLock()
	defer r.forks.RUnlock()
	pid, err := start()
	if err == nil {
		r.adopt(pid, exited)
	}
	return pid, err
}

// adopt takes over a child that exists already.
func (r *reaper) adopt(pid int, exited exitFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.children[pid] = exited
	select {
	case r.born <- struct{}{}:
	default:
	}
}

func (r *reaper) kill(pid int, sig syscall.Signal, group bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.children[pid]; !ok {
		return ErrGone
	}
	if len(r.signalled) < len(r.children) {
		r.signalled = append(r.signalled, pid)
	}
	if group {
		pid = -pid
	}
	return unix.Kill(pid, sig)
}

// has reports whether somebody waits for the end of this child.
func (r *reaper) has(pid int) bool {
	r.forks.Lock() // one that exists is known after that
	defer r.forks.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.children[pid]
	return ok
}

// outlived reports whether children of this process are in the group of a leader that was reaped. If so, gone is called when there is none any
// more; it must not wait.
func (r *reaper) outlived(leader int, gone func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, reused := r.children[leader]; reused || !hasGroup(leader) {
		return false
	}
	r.outlive[leader] = gone
	return true
}

func (r *reaper) killSurvivors(leader int, sig syscall.Signal) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.outlive[leader]; !ok {
		return ErrGone
	}
	return unix.Kill(-leader, sig)
}

// hasGroup reports whether a child of this process is in that process group, be it alive or not yet reaped.
func hasGroup(leader int) bool {
	for {
		err := unix.Waitid(unix.P_PGID, leader, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return err == nil
		}
	}
}
