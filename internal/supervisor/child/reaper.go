package child

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// reaper collects the exit statuses of all children of the daemon. Reaping never overlaps with a fork or with
// sending a signal. An exit is therefore never seen before its child is registered, and no signal goes to a pid
// that was reaped and may have been reused. Forks run concurrently, which halves the time to start many
// processes, and no lock is held while a child executes its program.
type reaper struct {
	logger *slog.Logger
	// childAdded receives a token when a child is registered.
	childAdded chan struct{}

	// forks is read-locked by each fork until its child is registered, and write-locked by reap.
	forks sync.RWMutex
	// stopped is set when run returns. It is guarded by forks.
	stopped bool
	// mu guards the fields below. When both locks are needed, forks is locked first.
	mu       sync.Mutex
	children map[int]exitFunc
	// signalled lists the children that were sent a signal since the last collect.
	signalled []int
	// groupCallbacks maps the pid of an exited group leader to the function to call when its group is empty.
	groupCallbacks map[int]func()
}

// exitFunc receives the exit status and resource usage of a child.
type exitFunc = func(syscall.WaitStatus, syscall.Rusage)

func newReaper(logger *slog.Logger) *reaper {
	return &reaper{
		logger:         logger,
		childAdded:     make(chan struct{}, 1),
		children:       make(map[int]exitFunc),
		groupCallbacks: make(map[int]func()),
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

// watch reaps children as they exit. It blocks one thread in waitid for all children. SIGCHLD is unreliable
// here, because the kernel delivers it to the thread that forked the child, which may be stuck in disk I/O.
// After stop is closed, watch returns at the next exit of a child.
func (r *reaper) watch(stop <-chan struct{}) {
	for {
		switch err := unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOWAIT, nil); {
		case errors.Is(err, unix.EINTR):
		case err == nil && !r.reap(), err != nil && !r.awaitChild(stop):
			return
		}
		// Yielding lets the woken actors run immediately on this thread.
		runtime.Gosched()
	}
}

// awaitChild waits until this process may have a child again. It returns false after stop.
func (r *reaper) awaitChild(stop <-chan struct{}) bool {
	// As pid 1, the daemon inherits children that it did not fork. Their SIGCHLD goes to the main thread, which
	// never blocks on a disk.
	orphans := make(chan os.Signal, 1)
	signal.Notify(orphans, syscall.SIGCHLD)
	defer signal.Stop(orphans)
	// A child may have appeared before signal.Notify took effect.
	if unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOWAIT|unix.WNOHANG, nil) == nil {
		return true
	}
	select {
	case <-r.childAdded:
	case <-orphans:
	case <-stop:
		return false
	}
	return true
}

// reap collects pending exits. After the reaper has stopped, it returns false and leaves them to the upgraded
// daemon.
func (r *reaper) reap() bool {
	r.forks.Lock()
	defer r.forks.Unlock()
	if r.stopped {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.collect()
	for leader, gone := range r.groupCallbacks {
		if !hasGroup(leader) {
			delete(r.groupCallbacks, leader)
			gone()
		}
	}
	return true
}

// collect reaps at least one child if any has exited. The caller must hold mu. Waiting for any child makes the
// kernel scan all children, so recently signalled children are tried by pid first.
func (r *reaper) collect() {
	found := false
	for _, pid := range r.signalled {
		found = r.tryReap(pid) || found
	}
	r.signalled = nil
	for !found && r.tryReap(anyChild) {
	}
}

const anyChild = -1

// tryReap reaps the given child if it has exited, and reports whether it did.
func (r *reaper) tryReap(pid int) bool {
	var status syscall.WaitStatus
	var usage syscall.Rusage
	// With WNOHANG the call never blocks, so it cannot fail with EINTR.
	pid, err := syscall.Wait4(pid, &status, syscall.WNOHANG, &usage)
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

// fork calls start and registers the new child. exited is called once with the exit status and must not block.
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
	wakeup.Send(r.childAdded)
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

// IsTracked implements leftover.Reaper. It reports whether pid is a child that has an exit callback.
func (r *reaper) IsTracked(pid int) bool {
	return r.TracksAll(func() []int { return []int{pid} })
}

// TracksAll implements leftover.Reaper.
func (r *reaper) TracksAll(list func() []int) bool {
	// Taking the write lock waits until all forks in progress have registered their children.
	r.forks.Lock()
	defer r.forks.Unlock()
	pids := list()
	r.mu.Lock()
	defer r.mu.Unlock()
	return !slices.ContainsFunc(pids, func(pid int) bool { return r.children[pid] == nil })
}

// outlived reports whether the process group of a reaped leader still contains children of the daemon. If so,
// it calls gone when the last of them has exited. gone must not block.
func (r *reaper) outlived(leader int, gone func()) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, reused := r.children[leader]; reused || !hasGroup(leader) {
		return false
	}
	r.groupCallbacks[leader] = gone
	return true
}

func (r *reaper) killSurvivors(leader int, sig syscall.Signal) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.groupCallbacks[leader]; !ok {
		return ErrGone
	}
	return unix.Kill(-leader, sig)
}

// hasGroup reports whether the process group contains a child of the daemon, either alive or not yet reaped.
func hasGroup(leader int) bool {
	for {
		err := unix.Waitid(unix.P_PGID, leader, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return err == nil
		}
	}
}
