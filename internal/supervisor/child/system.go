package child

import (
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
	reaper  *reaper
	poller  *poller
	refused *refusals
	buffers sync.Pool    // of *[]byte, taken only while there is something to read
	wide    atomic.Int32 // pipes that were widened
	workers workers
	records *leftover.File
	cgroups *cgroup.Groups
	alone   sync.Once // programs that were to have a cgroup run without

	subreaperErr error // If it is not nil, orphans do not become children of this process.

	leftGroups sync.Map // by the pid of their leader: what is left of process groups that are no children of this process
	quit       chan struct{}
	notices    sync.Once // sockets that a killed daemon has left are removed
	running    sync.WaitGroup
}

// readSize is the size of a read buffer: what a pipe holds.
const readSize = 64 << 10

// NewSystem returns a System for Run. Descriptors that this process was started with are kept from its children from now on.
func NewSystem(logger *slog.Logger) (*System, error) {
	if err := KeepDescriptors(); err != nil {
		return nil, err
	}
	poller, err := newPoller()
	if err != nil {
		return nil, err
	}
	refused, err := newRefusals()
	if err != nil {
		_ = poller.close()
		return nil, err
	}
	quit := make(chan struct{})
	return &System{
		cgroups: cgroup.New("/"),
		reaper:  newReaper(logger),
		poller:  poller,
		refused: refused,
		workers: workers{work: make(chan func()), quit: quit},
		quit:    quit,
		buffers: sync.Pool{New: func() any { b := make([]byte, readSize); return &b }},
	}, nil
}

// NoSubreaper tells users what is lost if Subreaper fails.
const NoSubreaper = "supervisord cannot be a subreaper, so it may miss processes that outlive their parent"

// Subreaper makes this process the parent of all descendants that lose theirs, as pid 1 is anyway. They are reaped,
// with a line in the log. The System also works after an error. Call Subreaper before the first Spawn.
func (s *System) Subreaper() error {
	err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	if err != nil && os.Getpid() != 1 {
		s.subreaperErr = os.NewSyscallError("prctl", err)
	}
	return s.subreaperErr
}

// SubreaperError returns the result of Subreaper.
func (s *System) SubreaperError() error { return s.subreaperErr }

// WriteDown has the children written down for the next daemon. It is called before the first of them is spawned or adopted.
func (s *System) WriteDown(records *leftover.File) { s.records = records }

// Run watches children until Close. Children of a former image of the daemon must have been adopted before.
func (s *System) Run() error {
	s.running.Go(func() { s.reaper.run(s.quit) })
	err := s.poller.run()
	select {
	case <-s.quit:
		err = nil
	default:
	}
	s.running.Wait()
	return err
}

// Close makes Run return. The children live on.
func (s *System) Close() error {
	close(s.quit)
	s.cgroups.Close()
	s.refused.close()
	return s.poller.close()
}

// Lookup implements Spawner.
func (s *System) Lookup(program string, path []string) (string, error) { return lookup(program, path) }

// Spawn implements Spawner.
func (s *System) Spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	err := s.makeCgroup(&cmd)
	if err != nil {
		return nil, err
	}
	p, err := newPipes(cmd)
	if err != nil {
		return nil, err
	}
	defer p.closeChild()
	c := &osChild{system: s, sink: sink, fds: p.parent, parent: os.Getpid(), cgroup: cmd.cgroup}
	if cmd.Guard != nil {
		c.marker = cmd.Guard.Folder.Marker()
	}
	for _, stream := range []Stream{Stdout, Stderr} {
		if err := c.watch(stream, unix.EPOLLIN); err != nil {
			c.closeAll()
			return nil, err
		}
	}
	files := p.files(cmd)
	for _, socket := range cmd.Sockets {
		files = append(files, socket.File.Fd())
	}
	files = append(files, uintptr(s.refused.write))
	var taken *sharePipe
	cmd.Await = cmd.Await && (shareOf(cmd) != nil || cmd.Box != nil || cmd.Guard != nil)
	if cmd.Await {
		taken, err = newSharePipe()
		if err != nil {
			c.closeAll()
			return nil, err
		}
		defer taken.close()
		files = append(files, uintptr(taken.write))
	}
	if cmd.Record != nil {
		cmd.Record.Files, cmd.Record.Held, cmd.Record.Cgroup = p.inodes(cmd), cmd.held(), cmd.cgroup
	}
	for image := range newShim(cmd).images(cmd, files) {
		c.pid, c.execAt, err = s.start(ctx, image, cmd.Record, c.exited)
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		c.closeAll()
		return nil, err
	}
	if taken != nil && taken.refused() {
		c.closeAll()
		return nil, &SpawnError{Text: s.refused.of(c.pid)}
	}
	return c, nil
}

// execPatience is how long nearly every exec is over by.
const execPatience = 100 * time.Millisecond

// start forks a child and returns when it has become its program. The end of one that has not is not told. When ctx ends before, the child is killed.
// execAt is the last time at which the exec was seen not to be over, so a stall of the daemon does not shorten the run.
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
		begin, ended = s.writingDown(record, begin, ended)
	}
	pid, err = s.reaper.fork(begin, ended)
	if err != nil {
		return 0, time.Time{}, os.NewSyscallError("fork", err)
	}
	if !child.Await(execPatience) {
		over := make(chan time.Time, 1)
		pendingAt := time.Now()
		s.Go(func() {
			for !child.Await(execPatience) {
				pendingAt = time.Now()
			}
			over <- pendingAt
		})
		select {
		case execAt = <-over:
		case <-ctx.Done():
			_ = s.reaper.kill(pid, syscall.SIGKILL, true) // an error means that it has just ended
			return 0, time.Time{}, fmt.Errorf("exec %s: %w", image.Path, context.Cause(ctx))
		}
	}
	return pid, execAt, os.NewSyscallError("fork", child.Err())
}

// writingDown returns both functions such that the child is in the records from before its fork until it was reaped.
func (s *System) writingDown(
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
	c.marker = leftover.Marker(saved.PID)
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
		s.records.Ended(saved.PID, func() bool { return saved.Started != 0 || hasGroup(saved.PID) }) // those of one that was left are no children
		c.exited(status, usage)
	}
	switch {
	case saved.Started != 0 && c.pid != 0:
		_, c.parent, _ = leftover.Look(c.pid)
		c.left = s.watchLeft(c.pid, saved.Started, func(status syscall.WaitStatus) { exited(status, syscall.Rusage{}) })
	case c.pid != 0:
		s.reaper.adopt(c.pid, exited)
	}
	return c, nil
}
