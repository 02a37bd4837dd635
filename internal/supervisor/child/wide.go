package child

import (
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// The daemon enlarges the pipe of a child that keeps filling it. Both sides then block less often, and the log
// needs fewer writes.
const (
	wideSize = 256 << 10
	// widenAfter is how many reads must have found the pipe more than half full.
	widenAfter = 16
	// maxWide is how many pipes may be enlarged at a time. The kernel counts them against a per-user limit,
	// above which new pipes are tiny.
	maxWide = 16
	// minWideLog is the smallest maxbytes that allows an enlarged pipe, because a log file can exceed its limit
	// by one read.
	minWideLog = 32 * wideSize
)

// wideBuffers has the read buffers of wide pipes.
var wideBuffers = sync.Pool{New: func() any { return new(make([]byte, wideSize)) }}

// widener is a Child whose pipes can be made wider.
type widener interface{ widen(Stream) }

// takesWideReads reports whether a stream goes only to large regular files. Events and asynchronous writers
// keep chunks in memory, so their chunks must stay small.
func takesWideReads(to *log, spec *process.LogSpec) bool {
	queued := slices.ContainsFunc(to.targets, func(t *target) bool { return t.async != nil })
	return !queued && len(to.servers) == 0 && !spec.EventsEnabled && (spec.MaxBytes == 0 || spec.MaxBytes >= minWideLog)
}

// countRead counts large reads, and enlarges the pipe after widenAfter of them.
func (o *output) countRead(size int) {
	if o.readsUntilWiden == 0 || size <= readSize/2 {
		return
	}
	o.readsUntilWiden--
	if o.readsUntilWiden > 0 {
		return
	}
	if child, ok := o.session.child.(widener); ok {
		child.widen(o.stream)
	}
}

// widen implements widener: it enlarges the kernel buffer of the stream's pipe to wideSize. The pipe keeps its
// size if maxWide pipes are already enlarged, or if the kernel refuses.
func (c *osChild) widen(stream Stream) {
	if c.system.widePipeCount.Add(1) <= maxWide && growPipe(c.fds[stream]) {
		c.wide[stream] = true
		return
	}
	c.system.widePipeCount.Add(-1)
}

// growPipe reports whether a pipe holds wideSize afterwards. A program may have made its own pipe larger than that.
func growPipe(fd int) bool {
	size, err := unix.FcntlInt(uintptr(fd), unix.F_GETPIPE_SZ, 0)
	if err == nil && size < wideSize {
		_, err = unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, wideSize)
	}
	return err == nil
}
