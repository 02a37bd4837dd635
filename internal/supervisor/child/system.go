package child

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/fork"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// System is the Spawner of real children. A daemon has one.
type System struct {
	reaper     *reaper
	poller     *poller
	execErrors *execErrorPipe
	// buffers pools the *[]byte read buffers, so that idle pipes hold none.
	buffers sync.Pool
	// widePipeCount is the number of pipes that are currently enlarged.
	widePipeCount atomic.Int32
	// deepPipeCount is the number of pipes that are currently enlarged for batches.
	deepPipeCount atomic.Int32
	// lentPipeCount is the number of pipes that copiers hold.
	lentPipeCount atomic.Int32
	workers       workers
	records       *leftover.File
	cgroups       *cgroup.Groups
	scanner       leftover.Scanner
	// limitWarning ensures that the warning about unenforced cgroup limits is logged only once.
	limitWarning sync.Once
	// withheld has the names from WithholdFromApps as its keys.
	withheld sync.Map
	// appsMu guards apps, which is keyed by name, and AppProcesses.requestedAt.
	appsMu sync.Mutex
	apps   map[string]*AppProcesses

	// subreaperErr is set if the daemon could not become a subreaper, so that it does not inherit orphans.
	subreaperErr error

	// foreignGroups holds the leader pids of watched process groups whose members are not children of the
	// daemon.
	foreignGroups sync.Map
	quit          chan struct{}
	// notifyCleanup ensures that stale sd_notify sockets are removed only once.
	notifyCleanup sync.Once
	running       sync.WaitGroup
}

// readSize is the size of a read buffer. It equals the default capacity of a pipe.
const readSize = 64 << 10

// NewSystem returns a System, which the caller must start with Run. It marks the descriptors that the daemon
// inherited as close-on-exec.
func NewSystem(logger *slog.Logger) (*System, error) {
	if err := SetCloseOnExec(); err != nil {
		return nil, err
	}
	poller, err := newPoller()
	if err != nil {
		return nil, err
	}
	refused, err := newExecErrorPipe()
	if err != nil {
		_ = poller.close()
		return nil, err
	}
	quit := make(chan struct{})
	return &System{
		cgroups:    cgroup.New("/"),
		reaper:     newReaper(logger),
		poller:     poller,
		execErrors: refused,
		workers:    workers{work: make(chan func()), quit: quit},
		quit:       quit,
		buffers:    sync.Pool{New: func() any { b := make([]byte, readSize); return &b }},
	}, nil
}

// NoSubreaper is the warning to show to users if Subreaper fails.
const NoSubreaper = "supervisord cannot be a subreaper, so it may miss processes that outlive their parent"

// Subreaper makes the daemon inherit its orphaned descendants, as pid 1 always does. The System reaps and logs
// them. It remains usable if Subreaper fails. Call Subreaper before the first Spawn.
func (s *System) Subreaper() error {
	err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	if err != nil && os.Getpid() != 1 {
		s.subreaperErr = os.NewSyscallError("prctl", err)
	}
	return s.subreaperErr
}

// SubreaperError returns the result of Subreaper.
func (s *System) SubreaperError() error { return s.subreaperErr }

// SetRecords sets the file in which children are recorded for recovery after a daemon crash. Call it before the
// first Spawn or Adopt.
func (s *System) SetRecords(records *leftover.File) { s.records = records }

// Run reaps children and polls their pipes until Suspend or Close. Children inherited through an in-place
// upgrade must be adopted before Run.
func (s *System) Run() error {
	s.running.Go(func() { s.reaper.run(s.quit) })
	err := s.poller.run()
	if s.hasQuit() {
		err = nil
	}
	s.running.Wait()
	return err
}

// hasQuit reports whether Suspend or Close has been called.
func (s *System) hasQuit() bool {
	select {
	case <-s.quit:
		return true
	default:
		return false
	}
}

// Suspend makes Run return for an in-place upgrade. Spawn still works until Close, so that the upgrade does not
// make a start fail.
func (s *System) Suspend() error {
	close(s.quit)
	return s.poller.close()
}

// Close makes Run return and releases the resources of the System. The children keep running. After Suspend it
// keeps the empty cgroups, because a child that was just spawned may not have entered its cgroup yet.
func (s *System) Close() error {
	s.execErrors.close()
	if s.hasQuit() {
		return nil
	}
	s.cgroups.Close()
	return s.Suspend()
}

// Lookup implements Spawner.
func (s *System) Lookup(program string, path []string) (string, error) { return lookup(program, path) }

// Spawn implements Spawner.
func (s *System) Spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	if cmd.app != "" {
		return s.App(cmd.app).spawn(ctx, cmd, sink)
	}
	return s.spawn(ctx, cmd, sink)
}

func (s *System) spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	if err := checkPortIsFree(ctx, cmd.freePort); err != nil {
		return nil, err
	}
	err := s.makeCgroup(&cmd)
	if err != nil {
		return nil, err
	}
	if cmd.tracksTree {
		s.trackTree(ctx, &cmd)
	}
	p, err := newPipes(cmd)
	if err != nil {
		return nil, err
	}
	defer p.closeChild()
	c := &osChild{system: s, sink: sink, fds: p.parent, parent: os.Getpid(), cgroup: cmd.cgroup}
	c.since = leftover.TicksSinceBoot()
	c.watchesMemoryMax = cmd.watchesMemoryMax
	if cmd.tracksTree {
		c.marker = cmd.marker
		c.recordOutputPipes()
	}
	if cmd.attachment != nil {
		c.marker = cmd.attachment.Marker
	}
	if cmd.Guard != nil {
		c.marker = cmd.Guard.Folder.Marker()
	}
	for _, stream := range []Stream{Stdout, Stderr} {
		if err := c.watch(stream, unix.EPOLLIN); err != nil {
			c.closeAll()
			return nil, err
		}
		c.widenAtStart(stream)
	}
	files := p.files(cmd)
	for _, socket := range cmd.Sockets {
		files = append(files, socket.File.Fd())
	}
	files = append(files, uintptr(s.execErrors.write))
	var setup *setupPipe
	if cmd.Await { // There is something to wait for only if the child has setup steps.
		cmd.Await = resourceSettingsOf(cmd) != nil || cmd.Box != nil || cmd.Guard != nil || cmd.attachment != nil
	}
	if cmd.Await {
		setup, err = newSetupPipe()
		if err != nil {
			c.closeAll()
			return nil, err
		}
		defer setup.close()
		files = append(files, uintptr(setup.write))
	}
	if cmd.Record != nil {
		cmd.Record.Files = p.inodes(cmd)
		cmd.Record.Held = cmd.socketInodes()
		cmd.Record.Marker = cmd.marker
		cmd.Record.Cgroup = cmd.cgroup
		cmd.Record.WatchesMemoryMax = cmd.watchesMemoryMax
	}
	for image := range newShim(cmd).execAttempts(cmd, files) {
		// Without a freezer, a pause uses SIGSTOP. If the daemon then dies, the kernel sends SIGHUP to the stopped
		// process groups of the daemon's session.
		if !image.LeadsSession && cmd.app != "" {
			image.LeadsSession = !cgroup.CanFreeze(cmd.cgroup)
		}
		c.pid, c.execAt, err = s.start(ctx, image, cmd.Record, c.exited)
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		c.closeAll()
		return nil, err
	}
	if setup != nil && setup.awaitFailure() {
		c.closeAll()
		return nil, &SpawnError{Text: s.execErrors.take(c.pid).text}
	}
	return c, nil
}

// execPollInterval is how long each wait for a child's exec lasts. Nearly every exec finishes within the first
// wait.
const execPollInterval = 100 * time.Millisecond

// start forks a child and returns once it has executed its program. If the exec fails, exited is not called. If
// ctx ends first, the child is killed. execAt is the last time at which the exec was seen to be pending, so a
// stall of the daemon does not shorten the measured run time.
func (s *System) start(
	ctx context.Context, image *fork.Command, record *leftover.Child, exited exitFunc,
) (pid int, execAt time.Time, err error) {
	var child *fork.Child
	begin := func() (int, error) {
		execAt = time.Now()
		child, err = fork.Start(image)
		if err != nil {
			return 0, err
		}
		return child.PID, nil
	}
	ended := func(status syscall.WaitStatus, usage syscall.Rusage) {
		if child.Err() == nil {
			exited(status, usage)
		}
	}
	if record != nil {
		begin, ended = s.withRecording(record, begin, ended)
	}
	pid, err = s.reaper.fork(begin, ended)
	if err != nil {
		return 0, time.Time{}, os.NewSyscallError("fork", err)
	}
	if !child.Await(execPollInterval) {
		over := make(chan time.Time, 1)
		pendingAt := execAt.Add(execPollInterval)
		s.Go(func() { over <- awaitExec(child, pendingAt) })
		select {
		case execAt = <-over:
		case <-ctx.Done():
			// An error from kill means that the child has just exited.
			_ = s.reaper.kill(pid, syscall.SIGKILL, true)
			return 0, time.Time{}, fmt.Errorf("exec %s: %w", image.Path, context.Cause(ctx))
		}
	}
	return pid, execAt, os.NewSyscallError("fork", child.Err())
}

// awaitExec waits until the child has called exec. It returns the last time at which the exec was known to be pending,
// which is pendingAt at first. awaitExec reads the clock before each wait instead of after it, because the daemon may
// stall between the end of a wait and the next statement.
func awaitExec(child *fork.Child, pendingAt time.Time) time.Time {
	for {
		began := time.Now()
		if child.Await(execPollInterval) {
			return pendingAt
		}
		pendingAt = began.Add(execPollInterval)
	}
}

// withRecording wraps fork and exited so that the child has a crash recovery record from before the fork until
// it is reaped.
func (s *System) withRecording(
	record *leftover.Child, fork func() (int, error), exited exitFunc,
) (func() (int, error), exitFunc) {
	var pid int
	return func() (_ int, err error) {
			pid, err = s.records.Fork(*record, fork)
			return pid, err
		}, func(status syscall.WaitStatus, usage syscall.Rusage) {
			s.records.Ended(pid, func() bool { return hasGroup(pid) })
			exited(status, usage)
		}
}

// Go implements Spawner.
func (s *System) Go(f func()) { s.workers.do(f) }

// Adopt implements Spawner.
func (s *System) Adopt(saved SavedChild, sink Sink) (Child, error) {
	c := &osChild{system: s, sink: sink, pid: saved.PID, fds: saved.FDs, parent: os.Getpid(), cgroup: saved.Cgroup}
	c.marker = cmp.Or(saved.Marker, leftover.Marker(saved.PID))
	if p, _, isAlive := leftover.Lookup(saved.PID); isAlive {
		c.since = p.Started
	}
	c.descendants = saved.Descendants
	c.watchesMemoryMax = saved.WatchesMemoryMax
	c.recordOutputPipes()
	for stream, fd := range c.fds {
		if fd < 0 {
			continue
		}
		unix.CloseOnExec(fd)
		events := uint32(unix.EPOLLIN)
		if Stream(stream) == Stdin {
			events = unix.EPOLLOUT
		}
		if err := c.watch(Stream(stream), events); err != nil {
			return nil, err
		}
	}
	exited := func(status syscall.WaitStatus, usage syscall.Rusage) {
		// hasGroup sees only children of the daemon, so the group of an adopted process is assumed to have
		// survivors.
		s.records.Ended(saved.PID, func() bool { return saved.Started != 0 || hasGroup(saved.PID) })
		c.exited(status, usage)
	}
	switch {
	case saved.Started != 0 && c.pid != 0:
		_, c.parent, _ = leftover.Lookup(c.pid)
		c.foreign = s.watchForeign(c.pid, saved.Started,
			func(status syscall.WaitStatus) { exited(status, syscall.Rusage{}) })
	case c.pid != 0:
		s.reaper.adopt(c.pid, exited)
	}
	return c, nil
}
