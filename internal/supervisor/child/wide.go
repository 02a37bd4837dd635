package child

import (
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// A child that keeps filling its pipe gets a wider one. The child and the daemon then wait less for each other, and the log takes fewer writes.
const (
	wideSize = 256 << 10
	// widenAfter is how many reads must have found the pipe more than half full.
	widenAfter = 16
	// maxWide is how many pipes are wide at a time. The kernel counts them against the user's limit, above which new pipes are tiny.
	maxWide = 16
	// minWideLog is the smallest log for a wide pipe, because a file can outgrow its limit by one read.
	minWideLog = 32 * wideSize
)

// wideBuffers has the read buffers of wide pipes.
var wideBuffers = sync.Pool{New: func() any { return new(make([]byte, wideSize)) }}

// widener is a Child whose pipes can be made wider.
type widener interface{ widen(Stream) }

// takesWideReads reports whether a stream goes only to large regular files. Events and queues keep pieces in memory, so theirs stay small.
func takesWideReads(to *log, spec *process.LogSpec) bool {
	queued := slices.ContainsFunc(to.targets, func(t *target) bool { return t.slow != nil })
	return !queued && len(to.servers) == 0 && !spec.EventsEnabled && (spec.MaxBytes == 0 || spec.MaxBytes >= minWideLog)
}

// countRead notes the size of a read, and widens the pipe once it is due.
func (o *output) countRead(size int) {
	if o.untilWide == 0 || size <= readSize/2 {
		return
	}
	o.untilWide--
	if o.untilWide > 0 {
		return
	}
	if child, ok := o.session.child.(widener); ok {
		child.widen(o.stream)
	}
}

// widen implements widener. The pipe stays as it is if too many are wide, or if the kernel refuses.
func (c *osChild) widen(stream Stream) {
	if c.system.wide.Add(1) <= maxWide && growPipe(c.fds[stream]) {
		c.wide[stream] = true
		return
	}
	c.system.wide.Add(-1)
}

// growPipe reports whether a pipe holds wideSize afterwards. A program may have made its own pipe larger than that.
func growPipe(fd int) bool {
	size, err := unix.FcntlInt(uintptr(fd), unix.F_GETPIPE_SZ, 0)
	if err == nil && size < wideSize {
		_, err = unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, wideSize)
	}
	return err == nil
}
