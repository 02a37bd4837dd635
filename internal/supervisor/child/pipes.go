package child

import (
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// pipes are both ends of the streams of a child; -1 stands for none.
type pipes struct{ parent, child [3]int }

// newPipes opens the pipes of a child. The daemon's ends never block, the child's do; none is inherited by exec.
func newPipes(cmd Command) (p pipes, err error) {
	p = pipes{parent: [3]int{-1, -1, -1}, child: [3]int{-1, -1, -1}}
	for stream, wanted := range [3]bool{cmd.Stdin == nil, !cmd.Discard[Stdout],
		!cmd.Discard[Stderr] && !cmd.MergeStderr} {
		if !wanted {
			continue
		}
		var ends [2]int
		if err = unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			break
		}
		p.child[stream], p.parent[stream] = ends[1], ends[0]
		if Stream(stream) == Stdin {
			p.child[stream], p.parent[stream] = ends[0], ends[1]
		}
		if _, err = unix.FcntlInt(uintptr(p.parent[stream]), unix.F_SETFL, unix.O_NONBLOCK); err != nil {
			break
		}
	}
	if err != nil {
		closeEnds(p.parent)
		closeEnds(p.child)
		return p, os.NewSyscallError("pipe", err)
	}
	return p, nil
}

func (p *pipes) closeChild() { closeEnds(p.child) }

func closeEnds(fds [3]int) {
	for _, fd := range fds {
		if fd >= 0 {
			unix.Close(fd)
		}
	}
}

// null is what children get for output that nobody wants; nil in a chroot without devices, where such output is read and dropped.
var null = sync.OnceValue(func() *os.File {
	file, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	return file
})

// files returns what the child gets as descriptors 0, 1 and 2.
func (p *pipes) files(cmd Command) []uintptr {
	fds := make([]uintptr, 3)
	for stream, fd := range p.child {
		fds[stream] = uintptr(fd)
		if fd < 0 {
			fds[stream] = null().Fd()
		}
	}
	if cmd.Stdin != nil {
		fds[Stdin] = cmd.Stdin.Fd()
	}
	if cmd.MergeStderr {
		fds[Stderr] = fds[Stdout]
	}
	return fds
}

// inodes returns those of the pipes and sockets among them, by which the child is known before it has a pid.
func (p *pipes) inodes(cmd Command) (all [3]uint64) {
	for stream, fd := range p.child {
		if stream == int(Stdin) && cmd.Stdin != nil && cmd.Stdin != null() {
			fd = int(cmd.Stdin.Fd())
		}
		all[stream] = inode(fd)
	}
	return all
}

// held returns the inodes of the sockets that the daemon holds for the child, by URL.
func (c *Command) held() map[string]uint64 {
	var all map[string]uint64
	for _, socket := range c.Sockets {
		if all == nil {
			all = map[string]uint64{}
		}
		all[socket.URL] = inode(int(socket.File.Fd()))
	}
	return all
}

// inode returns 0 for a descriptor that is closed.
func inode(fd int) uint64 {
	var s unix.Stat_t
	if fd < 0 || unix.Fstat(fd, &s) != nil {
		return 0
	}
	return s.Ino
}

// osChild is a real child. It implements Child.
type osChild struct {
	system *System
	sink   Sink
	pid    int
	fds    [3]int // the daemon's ends by Stream, -1 when closed
	polled [3]bool
	wide   [3]bool
	left   *left              // nil for a child of this process
	parent int                // pid of the process that adopts its orphans
	cgroup string             // the folder of its own one, "" for none
	marker string             // see leftover.Mark; "" for none
	seen   []leftover.Process // of seeTree
	usage  usage              // when it has ended
	execAt time.Time          // at most execPatience before the exec; zero for an adopted child
}

// execTime implements execTimer.
func (c *osChild) execTime() time.Time { return c.execAt }

func (c *osChild) PID() int { return c.pid }

func (c *osChild) Kill(sig syscall.Signal, group bool) error {
	if c.left != nil {
		return c.left.kill(sig, group)
	}
	return c.system.reaper.kill(c.pid, sig, group)
}

// suspended reports whether a signal has stopped the child. The kernel tells that of an own child in one call, because the reaper never takes such news.
func (c *osChild) suspended() bool {
	if c.left != nil {
		return leftover.Stopped(c.pid)
	}
	var info unix.Siginfo
	return unix.Waitid(unix.P_PID, c.pid, &info, unix.WSTOPPED|unix.WNOHANG|unix.WNOWAIT, nil) == nil && info.Signo != 0
}

func (c *osChild) exited(status syscall.WaitStatus, taken syscall.Rusage) {
	c.usage = usage{cpu: time.Duration(taken.Utime.Nano() + taken.Stime.Nano()), memory: int64(taken.Maxrss) << 10} // before anybody looks
	c.sink.Exited(status)
}

// taken implements measured.
func (c *osChild) taken() usage { return c.usage }

// refusal implements refuser.
func (c *osChild) refusal() string { return c.system.refused.of(c.pid) }

func (c *osChild) Save() SavedChild {
	saved := SavedChild{PID: c.pid, FDs: c.fds, Cgroup: c.cgroup}
	if c.left != nil {
		saved.Started = c.left.started
		c.left.close(c.system)
	}
	return saved
}

// watch asks for Ready, once.
func (c *osChild) watch(stream Stream, events uint32) error {
	fd := c.fds[stream]
	if fd < 0 {
		return nil
	}
	if c.polled[stream] {
		return c.system.poller.arm(fd)
	}
	c.polled[stream] = true
	return c.system.poller.add(fd, events, func() { c.sink.Ready(stream) })
}

// leastRead is what a read costs of the budget at least: a child that answers each short message at once must not keep its actor from other work.
const leastRead = 256

func (c *osChild) Read(stream Stream, budget int, f func([]byte)) (more bool, err error) {
	fd := c.fds[stream]
	if fd < 0 {
		return false, io.EOF
	}
	buffers := &c.system.buffers
	if c.wide[stream] {
		buffers = &wideBuffers
	}
	buf := buffers.Get().(*[]byte)
	defer buffers.Put(buf)
	for budget > 0 {
		n, err := unix.Read(fd, *buf)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EAGAIN):
			return false, c.watch(stream, unix.EPOLLIN)
		case err != nil:
			return false, os.NewSyscallError("read", err)
		case n == 0:
			return false, io.EOF
		default:
			f((*buf)[:n])
			budget -= max(n, leastRead)
		}
	}
	return true, nil
}

func (c *osChild) Write(p []byte) (n int, err error) {
	fd := c.fds[Stdin]
	if fd < 0 {
		return 0, unix.EPIPE
	}
	// It is watched only once it was full: most children are never written to.
	for n < len(p) {
		m, err := unix.Write(fd, p[n:])
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EAGAIN):
			return n, c.watch(Stdin, unix.EPOLLOUT)
		case err != nil:
			return n, os.NewSyscallError("write", err)
		default:
			n += m
		}
	}
	return n, nil
}

func (c *osChild) Close(stream Stream) {
	fd := c.fds[stream]
	if fd < 0 {
		return
	}
	if c.polled[stream] {
		c.system.poller.remove(fd)
	}
	if c.wide[stream] {
		c.system.wide.Add(-1)
	}
	c.fds[stream] = -1
	unix.Close(fd)
}

func (c *osChild) closeAll() {
	for _, stream := range []Stream{Stdin, Stdout, Stderr} {
		c.Close(stream)
	}
}

// Socket is a listening socket that several processes share.
type Socket interface {
	// Acquire returns the socket before a spawn; the file is not closed by the actor.
	Acquire() (*os.File, error)
	// Release follows each Acquire once the child has gone, or when there was none.
	Release()
}

// sockets are those that a child has: that of FastCGI first, if it has one.
type sockets []Socket

// sockets returns those that a child of this process gets.
func (a *Actor) sockets(spec *process.Spec) sockets {
	if spec.FastCGI != "" && a.cfg.Socket != nil {
		return slices.Concat(sockets{a.cfg.Socket}, a.cfg.Sockets)
	}
	return a.cfg.Sockets
}

// acquire gives a child all of them, or none. It returns what is to be released.
func (s sockets) acquire(spec *process.Spec, cmd *Command) (sockets, error) {
	cmd.Sockets = nil
	held := len(s) - len(spec.Sockets) // where those begin
	for i, socket := range s {
		file, err := socket.Acquire()
		switch {
		case err != nil:
			s[:i].release()
			if i < held {
				err = errors.New(explained(spawnErrText(spec.Name, err), err.Error()))
			}
			return nil, err
		case i < held:
			cmd.Stdin = file
		default:
			own := spec.Sockets[i-held]
			cmd.Sockets = append(cmd.Sockets, Listen{File: file, Name: own.Name, URL: own.URL})
		}
	}
	return s, nil
}

func (s sockets) release() {
	for _, socket := range s {
		socket.Release()
	}
}
