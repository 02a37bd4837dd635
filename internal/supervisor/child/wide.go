package child

import (
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// The daemon enlarges the pipes of its first children, and of those that write more than a few lines. A program that
// does not wait at a full pipe, such as Node, then loses nothing if the daemon is a few milliseconds late. If a child
// keeps filling its pipe, the daemon also reads more at once, so that the log needs fewer writes.
const (
	wideSize = 256 << 10
	// widenAfter is how many bytes a stream must have carried before its pipe is enlarged.
	widenAfter = 4 << 10
	// maxWide is how many pipes may be enlarged at a time. The kernel counts them against a per-user limit of 64 MiB,
	// above which new pipes are tiny.
	maxWide = 64
	// wideReadsAfter is how many reads must have filled more than half of their buffer before it grows to wideSize.
	wideReadsAfter = 16
	// minWideLog is the smallest maxbytes that allows wide reads, because a log file can exceed its limit by one read.
	minWideLog = 32 * wideSize
)

// wideBuffers holds the enlarged read buffers.
var wideBuffers = sync.Pool{New: func() any { return new(make([]byte, wideSize)) }}

// widener is a Child whose pipes and read buffers can be enlarged.
type widener interface {
	widen(Stream)
	widenReads(Stream)
}

// takesWideReads reports whether a stream goes only to large regular files. Events and asynchronous writers
// keep chunks in memory, so their chunks must stay small.
func takesWideReads(to *log, spec *process.LogSpec) bool {
	return !to.mayBlock() && len(to.servers) == 0 && !spec.EventsEnabled &&
		(spec.MaxBytes == 0 || spec.MaxBytes >= minWideLog)
}

// countRead records a read of size bytes, and enlarges the pipe or the read buffer once its threshold is reached.
func (o *output) countRead(size int) {
	child, ok := o.session.child.(widener)
	if !ok {
		return
	}
	if o.bytesUntilWiden > 0 {
		if o.bytesUntilWiden -= size; o.bytesUntilWiden <= 0 {
			child.widen(o.stream)
		}
	}
	if o.readsUntilWiden > 0 && size > readSize/2 {
		if o.readsUntilWiden--; o.readsUntilWiden == 0 {
			child.widenReads(o.stream)
		}
	}
}

// widenReads implements widener. It has no effect unless the pipe has been enlarged.
func (c *osChild) widenReads(stream Stream) { c.hasWideReads[stream] = c.wide[stream] }

// widen implements widener: it enlarges the kernel buffer of the stream's pipe to wideSize. The pipe keeps its
// size if maxWide pipes are already enlarged, or if the kernel refuses.
func (c *osChild) widen(stream Stream) {
	if c.wide[stream] {
		return
	}
	if c.system.widePipeCount.Add(1) <= maxWide && growPipe(c.fds[stream]) {
		c.wide[stream] = true
		return
	}
	c.system.widePipeCount.Add(-1)
}

// widenAtStart enlarges a new pipe, because a burst may be a program's first output. It reserves half of maxWide for
// streams that need a larger pipe later.
func (c *osChild) widenAtStart(stream Stream) {
	if c.fds[stream] >= 0 && c.system.widePipeCount.Load() < maxWide/2 {
		c.widen(stream)
	}
}

// growPipe reports whether a pipe holds wideSize afterwards. A program may have made its own pipe larger than that.
func growPipe(fd int) bool { return pipeSize(fd) >= wideSize || resizePipe(fd, wideSize) }

// pipeSize returns the capacity of a pipe in bytes, or -1 if it is unknown.
func pipeSize(fd int) int {
	size, err := unix.FcntlInt(uintptr(fd), unix.F_GETPIPE_SZ, 0)
	if err != nil {
		return -1
	}
	return size
}

// resizePipe sets the capacity of a pipe, and reports whether the kernel has agreed.
func resizePipe(fd, size int) bool {
	_, err := unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, size)
	return err == nil
}
