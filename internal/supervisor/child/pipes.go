package child

import (
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// pipes holds both ends of a child's pipes, indexed by Stream. A missing end is -1.
type pipes struct{ parent, child [3]int }

// newPipes opens the pipes for a child. Only the daemon's ends are non-blocking. All ends are close-on-exec.
func newPipes(cmd Command) (p pipes, err error) {
	p = pipes{parent: [3]int{-1, -1, -1}, child: [3]int{-1, -1, -1}}
	isWanted := [3]bool{
		Stdin:  cmd.Stdin == nil,
		Stdout: !cmd.Discard[Stdout],
		Stderr: !cmd.Discard[Stderr] && !cmd.MergeStderr,
	}
	for stream, wanted := range isWanted {
		if !wanted || cmd.attachment != nil {
			continue
		}
		var ends [2]int
		if err = unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
			break
		}
		if cmd.ownsPipes && cmd.UID >= 0 {
			_ = unix.Fchown(ends[0], cmd.UID, -1) // After a failure, the child can still use its descriptors.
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

// devNull returns the shared /dev/null file. It returns nil in a chroot without devices, where the daemon reads
// and drops unwanted output instead.
var devNull = sync.OnceValue(func() *os.File {
	file, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	return file
})

// files returns the descriptors that become 0, 1 and 2 in the child.
func (p *pipes) files(cmd Command) []uintptr {
	if a := cmd.attachment; a != nil {
		return []uintptr{a.files[Stdin].Fd(), a.files[Stdout].Fd(), a.files[Stderr].Fd()}
	}
	fds := make([]uintptr, 3)
	for stream, fd := range p.child {
		fds[stream] = uintptr(fd)
		if fd < 0 {
			fds[stream] = devNull().Fd()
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

// inodes returns the inodes of the child's standard streams. They identify the child if the daemon is killed
// before it has recorded the pid.
func (p *pipes) inodes(cmd Command) (all [3]uint64) {
	for stream, fd := range p.child {
		if stream == int(Stdin) && cmd.Stdin != nil && cmd.Stdin != devNull() {
			fd = int(cmd.Stdin.Fd())
		}
		all[stream] = inode(fd)
	}
	return all
}

// socketInodes returns the inodes of the listening sockets that the child inherits, by URL.
func (c *Command) socketInodes() map[string]uint64 {
	var all map[string]uint64
	for _, socket := range c.Sockets {
		if all == nil {
			all = map[string]uint64{}
		}
		all[socket.URL] = inode(int(socket.File.Fd()))
	}
	return all
}

// inode returns the inode number of fd, or 0 if fd is closed.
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
	// fds holds the daemon's ends of the pipes, indexed by Stream. A closed end is -1.
	fds    [3]int
	polled [3]bool
	// wide marks the enlarged pipes, and hasWideReads those of them that are read with a large buffer.
	wide, hasWideReads [3]bool
	// deep has the size of each wide pipe that is enlarged further for batches, and 0 for the others.
	deep [3]int
	// isLent marks the pipes that a copier watches. The poller does not watch them.
	isLent [3]bool
	// foreign is set if the process was adopted from a killed daemon and so is not a child of this one.
	foreign *foreignProcess
	// parent is the pid of the process that inherits the child's orphans.
	parent int
	// cgroup is the directory of the child's own cgroup, or "".
	cgroup string
	// watchesMemoryMax is as in SavedChild. It never changes.
	watchesMemoryMax bool
	// marker identifies the child's descendants, or is "". See leftover.Mark.
	marker string
	// since is the earliest time at which the child can have started, in clock ticks since boot. It is 0 if unknown.
	since uint64
	// outputPipes is set by recordOutputPipes.
	outputPipes [2]uint64
	// descendants is the list that recordDescendants made before the stop.
	descendants []leftover.Process
	// app is nil outside an app.
	app       *AppProcesses
	hasExited atomic.Bool
	// usage is set when the child has exited.
	usage usage
	// execAt is at most execPollInterval earlier than the exec. It is zero for an adopted child.
	execAt time.Time
}

// execTime implements execTimer.
func (c *osChild) execTime() time.Time { return c.execAt }

func (c *osChild) PID() int { return c.pid }

func (c *osChild) Kill(sig syscall.Signal, group bool) error {
	if c.foreign != nil {
		return c.foreign.kill(sig, group)
	}
	return c.system.reaper.kill(c.pid, sig, group)
}

// isSuspended reports whether a signal has stopped the child. One waitid call suffices for a child of this
// daemon, because the reaper never consumes stop notifications.
func (c *osChild) isSuspended() bool {
	if c.app != nil && c.app.isPaused() {
		return false // The end of the pause continues the child.
	}
	if c.foreign != nil {
		return leftover.Stopped(c.pid)
	}
	var info unix.Siginfo
	return unix.Waitid(unix.P_PID, c.pid, &info, unix.WSTOPPED|unix.WNOHANG|unix.WNOWAIT, nil) == nil && info.Signo != 0
}

func (c *osChild) exited(status syscall.WaitStatus, rusage syscall.Rusage) {
	// The usage must be set before the sink learns of the exit.
	c.usage = usage{
		cpu:    time.Duration(rusage.Utime.Nano() + rusage.Stime.Nano()),
		memory: peakMemory(rusage),
	}
	c.hasExited.Store(true)
	c.sink.Exited(status)
}

// resourceUsage implements usageReporter.
func (c *osChild) resourceUsage() usage { return c.usage }

// execError implements execErrorReporter.
func (c *osChild) execError() execFailure { return c.system.execErrors.take(c.pid) }

func (c *osChild) Save() SavedChild {
	// The next daemon would not count these pipes against maxDeep.
	c.endDeep(Stdout)
	c.endDeep(Stderr)
	saved := SavedChild{PID: c.pid, FDs: c.fds, Cgroup: c.cgroup, Marker: c.marker, Descendants: c.descendants}
	saved.WatchesMemoryMax = c.watchesMemoryMax
	if c.foreign != nil {
		saved.Started = c.foreign.started
		c.foreign.close(c.system)
	}
	return saved
}

// watch requests one call of Sink.Ready when the stream becomes ready, unless its pipe is lent.
func (c *osChild) watch(stream Stream, events uint32) error {
	fd := c.fds[stream]
	if fd < 0 || c.isLent[stream] {
		return nil
	}
	if c.polled[stream] {
		return c.system.poller.arm(fd)
	}
	c.polled[stream] = true
	return c.system.poller.add(fd, events, func() { c.sink.Ready(stream) })
}

// lend returns a duplicate of a stream's pipe. A goroutine can wait for the duplicate in the Go runtime's poller until
// reclaim is called, and must then call closeLent. lend returns nil if maxCopiers pipes are already lent, or if no
// descriptor is free.
func (c *osChild) lend(stream Stream) *os.File {
	if c.system.lentPipeCount.Add(1) > maxCopiers {
		c.system.lentPipeCount.Add(-1)
		return nil
	}
	fd, err := unix.FcntlInt(uintptr(c.fds[stream]), unix.F_DUPFD_CLOEXEC, 3)
	if err != nil {
		c.system.lentPipeCount.Add(-1)
		return nil
	}
	c.isLent[stream] = true
	return os.NewFile(uintptr(fd), stream.String())
}

// reclaim interrupts the goroutine that waits for a lent pipe. It does not close the pipe, because Close would block
// until that goroutine has returned from its read.
func (c *osChild) reclaim(stream Stream, pipe *os.File) {
	c.isLent[stream] = false
	_ = pipe.SetReadDeadline(time.Now()) // This fails only if no goroutine can be waiting for the pipe.
}

// closeLent closes a pipe that lend has returned. Any goroutine may call it.
func (c *osChild) closeLent(pipe *os.File) {
	pipe.Close()
	c.system.lentPipeCount.Add(-1)
}

// readBuffer is a buffer from a pool. The zero value is no buffer.
type readBuffer struct {
	bytes *[]byte
	pool  *sync.Pool
}

// getBuffer returns a buffer for reading the stream.
func (c *osChild) getBuffer(stream Stream) readBuffer {
	pool := &c.system.buffers
	if c.hasWideReads[stream] {
		pool = &wideBuffers
	}
	return readBuffer{bytes: pool.Get().(*[]byte), pool: pool}
}

func (b readBuffer) release() {
	if b.bytes != nil {
		b.pool.Put(b.bytes)
	}
}

// minReadCost is the minimum number of bytes that one read deducts from the budget. It keeps a child that sends
// many short messages from monopolizing its actor.
const minReadCost = 256

func (c *osChild) Read(stream Stream, budget int, f func([]byte)) (more bool, err error) {
	fd := c.fds[stream]
	if fd < 0 {
		return false, io.EOF
	}
	buffer := c.getBuffer(stream)
	defer buffer.release()
	for budget > 0 {
		n, err := unix.Read(fd, *buffer.bytes)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EAGAIN):
			if !c.isLent[stream] {
				c.endDeep(stream)
			}
			return false, c.watch(stream, unix.EPOLLIN)
		case err != nil:
			return false, os.NewSyscallError("read", err)
		case n == 0:
			return false, io.EOF
		default:
			f((*buffer.bytes)[:n])
			budget -= max(n, minReadCost)
		}
	}
	return true, nil
}

func (c *osChild) Write(p []byte) (n int, err error) {
	fd := c.fds[Stdin]
	if fd < 0 {
		return 0, unix.EPIPE
	}
	// Stdin is added to the poller only when the pipe is full, because most children never get input.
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
		c.system.widePipeCount.Add(-1)
	}
	if c.deep[stream] > 0 {
		c.deep[stream] = 0
		c.system.deepPipeCount.Add(-1)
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
	// Acquire returns the socket's file before a spawn. The actor does not close the file.
	Acquire() (*os.File, error)
	// Release is called once for each successful Acquire, after the child has exited or the spawn has failed.
	Release()
}

// sockets lists the listening sockets of a child. The FastCGI socket, if there is one, comes first.
type sockets []Socket

// socketsFor returns the listening sockets that a child of this process inherits.
func (a *Actor) socketsFor(spec *process.Spec) sockets {
	if spec.FastCGI != "" && a.cfg.Socket != nil {
		return slices.Concat(sockets{a.cfg.Socket}, a.cfg.Sockets)
	}
	return a.cfg.Sockets
}

// acquire acquires all sockets and adds them to cmd. It returns the sockets to release later. On failure, no
// socket stays acquired.
func (s sockets) acquire(spec *process.Spec, cmd *Command) (sockets, error) {
	cmd.Sockets = nil
	// The sockets of spec.Sockets start at this index, after the optional FastCGI socket.
	firstListen := len(s) - len(spec.Sockets)
	for i, socket := range s {
		file, err := socket.Acquire()
		switch {
		case err != nil:
			s[:i].release()
			if i < firstListen {
				err = errors.New(appendCause(spawnErrText(spec.Name, err), err.Error()))
			}
			return nil, err
		case i < firstListen:
			cmd.Stdin = file
		default:
			own := spec.Sockets[i-firstListen]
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
