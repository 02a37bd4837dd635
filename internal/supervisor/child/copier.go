package child

import (
	"cmp"
	"context"
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// A pipe is busy while it delivers busyChunks chunks within busyInterval.
	busyChunks   = 16
	busyInterval = 2 * time.Second
	// maxCopiers is how many copiers may exist at a time. Each costs a goroutine and a descriptor.
	maxCopiers = 64
	// maxUnbuffered is the size in bytes of the largest chunk that a copier writes to a pipe, a terminal or syslog.
	maxUnbuffered = 4 << 10
)

// A copier moves the output of a busy pipe to its log on one goroutine, which waits for the pipe, reads it and writes
// the log. Without a copier, each chunk wakes the poller, the actor and a writer, and those wake-ups are much of the CPU
// cost of a log line. A copier is only an optimization: the actor can take the pipe back in any job.
//
// Invariants:
//
//   - The copier reads inside a mailbox job, so the actor may read the same pipe too, and never misses a chunk.
//   - The copier writes outside the mailbox, so a log that hangs blocks only the copier's goroutine.
//   - Every job begins with Actor.finishCopy. Jobs and hooks therefore see the same order as without a copier.
//   - While a pipe has a copier, the actor does not arm the System's poller for it.
//
// Only mailbox jobs change the fields other than batcher.
type copier struct {
	out   *output
	child *osChild
	// pipe is a duplicate of the child's pipe, which the Go runtime polls. The copier's goroutine closes it.
	pipe *os.File
	// review calls stopIfIdle.
	review *time.Timer
	// chunk is the output that the last call of readChunk left for the copier to write. It is zero if there was none.
	chunk copiedChunk
	// converted holds a copy of the text if log_format or strip_ansi applies, because the actor reuses their buffers.
	converted []byte
	batcher   batcher
}

// copiedChunk is a chunk of output on its way through a copier.
type copiedChunk struct {
	buffer readBuffer
	// text is what the copier writes to the log. The actor must not reuse its memory, because the write may still be
	// in progress after the actor has stopped waiting for it.
	text []byte
	// data and stamp are the arguments for output.announce.
	data   []byte
	stamp  time.Time
	pid    int
	readAt time.Time
}

// canUseCopier reports whether the stream belongs to the actor's current, running child, and each chunk needs only
// one write followed by a call of Hooks.Log.
func (o *output) canUseCopier() bool {
	a := o.actor
	return o.session == a.session && !o.session.hasExited && len(o.log.targets) == 1 && o.capture == nil &&
		a.cfg.Hooks.Raw == nil && a.lineCheck == nil
}

// needsBuffering reports whether a chunk is part of a burst to a log that may block, such as a pipe. The actor buffers
// such a burst in an asyncWriter. A copier would wait for the log's reader instead, so the child's pipe could fill up,
// and a program that writes without blocking could lose lines. followsChunk is true if the copier's previous read
// also returned a chunk.
func (o *output) needsBuffering(size int, followsChunk bool) bool {
	return o.log.targets[0].async != nil && (size > maxUnbuffered || followsChunk)
}

// countChunk counts a chunk towards busyChunks, if a copier would write it.
func (o *output) countChunk(size int) {
	if o.canUseCopier() && !o.needsBuffering(size, false) {
		o.chunks++
	}
}

// endBusyInterval reports whether the pipe was busy since the last call, and begins a new count.
func (o *output) endBusyInterval() (wasBusy bool) {
	wasBusy = time.Duration(o.chunks)*busyInterval >= busyChunks*time.Since(o.countedSince)
	o.chunks, o.countedSince = 0, time.Now()
	return wasBusy
}

// startCopierIfBusy gives a busy pipe a copier, if one is available.
func (o *output) startCopierIfBusy() {
	child, isReal := o.session.child.(*osChild)
	if !isReal || o.copier != nil || o.chunks < busyChunks || !o.canUseCopier() {
		return
	}
	wasBusy := o.endBusyInterval()
	if !wasBusy {
		return
	}
	pipe := child.lend(o.stream)
	if pipe == nil {
		return
	}
	c := &copier{out: o, child: child, pipe: pipe, batcher: newBatcher(cmp.Or(o.actor.cfg.batchTime, batchTime))}
	c.review = time.AfterFunc(busyInterval, func() { _ = c.call(c.stopIfIdle) })
	o.copier = c
	go c.run()
}

// stopCopiers stops the copiers of a session. The session calls it before it drains, closes or hands over its pipes.
func (s *session) stopCopiers() {
	for _, out := range s.outputs {
		if out != nil {
			out.stopCopier()
		}
	}
}

// stopCopier ends the copier, if there is one. The poller watches the pipe again after the actor's next read.
func (o *output) stopCopier() {
	c := o.copier
	if c == nil {
		return
	}
	o.copier = nil
	o.actor.batching.CompareAndSwap(o, nil)
	o.chunks, o.countedSince = 0, time.Now()
	c.review.Stop()
	c.child.reclaim(o.stream, c.pipe)
}

// finishCopy completes the chunk that a copier read in the previous job, if there is one. If the log is a regular file,
// finishCopy waits for the write until diskTimeout after the read. It then passes the chunk to output.announce.
func (a *Actor) finishCopy() {
	c := a.copying
	if c == nil {
		return
	}
	a.copying = nil
	defer a.recoverPanic(c, func() {})
	c.out.log.targets[0].awaitReserved(diskTimeout - time.Since(c.chunk.readAt))
	c.out.announce(c.chunk.data, c.chunk.stamp)
}

// errCopierStopped is returned by copier.call after the actor has stopped the copier.
var errCopierStopped = errors.New("the copier was stopped")

// copierContext is the context of a copier's job, which the mailbox does not begin with Actor.collectBatch.
type copierContext struct{ context.Context }

// call runs f as a mailbox job, unless the copier has been stopped.
func (c *copier) call(f func()) error {
	return c.out.actor.call(copierContext{Context: context.Background()}, func() error {
		if c.out.copier != c {
			return errCopierStopped
		}
		f()
		return nil
	})
}

// run is the copier's goroutine.
func (c *copier) run() {
	if conn, err := c.pipe.SyscallConn(); err == nil {
		// After any error, the copier ends and the actor reads the pipe again.
		_ = conn.Read(func(uintptr) (isDone bool) {
			return !c.batcher.postpones(time.Now()) && c.copyAvailable() != nil
		})
	}
	c.batcher.alarm.close()
	c.child.closeLent(c.pipe)
	_ = c.call(c.handBack)
}

// copyAvailable copies chunks until readChunk has none to write. It returns an error if the copier must end.
func (c *copier) copyAvailable() error {
	for {
		var hasChunk bool
		err := c.call(func() { hasChunk = c.readChunk() })
		if !hasChunk {
			return err
		}
		c.out.log.targets[0].writeReserved(c.chunk.text, c.chunk.pid)
	}
}

// readChunk reads the pipe once. It returns true if it has reserved the log for c.chunk, which the caller must then
// write. Otherwise the pipe is empty, or the actor will read it.
func (c *copier) readChunk() bool {
	o, s := c.out, c.out.session
	followsChunk := c.chunk.buffer.bytes != nil
	c.chunk.buffer.release()
	c.chunk = copiedChunk{}

	// The mailbox runs jobs before handleIO, so a steady stream of copier jobs would delay exits and input. This job
	// therefore calls handleIO itself. It first clears the bit of its own stream, which it reads below.
	s.pendingIO.And(^uint32(1 << o.stream))
	o.actor.handleIO()
	if o.copier != c || o.log.isBusy() {
		return false // A busy log calls resumeReading later.
	}
	if !o.canUseCopier() || c.child.system.hasQuit() {
		c.handBack()
		return false
	}

	buffer := c.child.getBuffer(o.stream)
	n, err := unix.Read(c.child.fds[o.stream], *buffer.bytes)
	if n <= 0 {
		buffer.release()
		if errors.Is(err, unix.EAGAIN) {
			c.planBatch()
		} else {
			c.handBack()
		}
		return false
	}
	c.batcher.bytes += n
	data := (*buffer.bytes)[:n]
	if o.stream == Stderr {
		s.readStreams(1 << Stdout) // Stdout comes first, as in readStreams.
	}
	if o.needsBuffering(n, followsChunk) {
		o.stopCopier()
		o.consume(data)
		buffer.release()
		s.readTurn(o.stream)
		return false
	}
	c.reserve(data, buffer)
	return true
}

// reserve does the part of output.consume that precedes the write, and reserves the log for that write.
func (c *copier) reserve(data []byte, buffer readBuffer) {
	o, to := c.out, c.out.log.targets[0]
	o.inspect(data)
	data, stamp := o.convert(data)
	o.log.counters.bytes.Add(uint64(len(data)))
	text := to.selectText(data, o.text)
	if to.formatted || o.ansi != nil {
		c.converted = append(c.converted[:0], text...)
		text = c.converted
	}
	c.chunk = copiedChunk{buffer: buffer, text: text, data: data, stamp: stamp, pid: o.session.pid, readAt: time.Now()}
	to.reserve(text)
	o.actor.copying = c
}

// stopIfIdle hands the pipe back if it is no longer busy. Like every job, it runs after finishCopy, so the actor
// notices a hung write even if no other job arrives.
func (c *copier) stopIfIdle() {
	wasBusy := c.out.endBusyInterval()
	if !wasBusy {
		c.handBack()
		return
	}
	c.review.Reset(busyInterval)
}

// handBack stops the copier, and makes the actor read the pipe.
func (c *copier) handBack() {
	c.out.stopCopier()
	c.out.session.Ready(c.out.stream)
}
