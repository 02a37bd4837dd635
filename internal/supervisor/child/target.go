package child

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// target is one destination of a log: a file, syslog, or the daemon's own output.
type target struct {
	out io.Writer
	// file is the same writer as out if the target is a file, and nil otherwise.
	file *logfile.Writer
	// printer is the same writer as out if the output is printed, and nil otherwise.
	printer *linePrinter
	// formatted is true if the target gets timestamped lines instead of raw output.
	formatted bool
	// async performs the writes to a target that may block. It is nil for a regular file.
	async *asyncWriter
	// queue performs the writes to a regular file. It is nil for other targets.
	queue *fileQueue
	// marks is the time index of the log. Only the first raw file of a stream has one.
	marks *logfile.LogIndex
	// author identifies the process and the stream in the marks.
	author logfile.Author

	name   string // name is the name of the process.
	logger *slog.Logger
	// failing is true if the last write failed. It ensures that a series of failures is logged only once.
	failing atomic.Bool
	// isUnrotated does the same for failed rotations.
	isUnrotated atomic.Bool
	counters    *traffic
}

// selectText returns the raw or the formatted text of a chunk, whichever the target writes.
func (t *target) selectText(raw, formatted []byte) []byte {
	if t.formatted {
		return formatted
	}
	return raw
}

// consume writes a chunk of output. If the write fails, the chunk is lost and the child is not affected.
func (t *target) consume(data []byte, pid int) {
	switch {
	case len(data) == 0:
	case t.queue != nil:
		t.queue.write(data, pid)
	default:
		t.prepareAsync(data)
		t.async.write(data)
	}
}

// prepareAsync does the actor's part of a write to a target that may block.
func (t *target) prepareAsync(data []byte) {
	if t.printer != nil {
		t.printer.isMidLine = data[len(data)-1] != '\n'
	}
}

// reserve, writeReserved and awaitReserved divide consume into three steps, so that a copier can write on its own
// goroutine. The actor calls reserve while the target is not busy, and awaitReserved before it uses the target again.
func (t *target) reserve(data []byte) {
	switch {
	case len(data) == 0:
	case t.queue != nil:
		t.queue.reserve()
	default:
		t.prepareAsync(data)
		t.async.reserve()
	}
}

// writeReserved performs the reserved write. It must get the same data as reserve, and blocks if the log blocks.
func (t *target) writeReserved(data []byte, pid int) {
	switch {
	case len(data) == 0:
	case t.queue != nil:
		t.queue.writeReserved(data, pid)
	default:
		t.async.writeReserved(data)
	}
}

// awaitReserved waits up to timeout for the reserved write to a regular file. It does not wait for other targets. If
// the write is still in progress when awaitReserved returns, the target is busy, and calls resumeReading later.
func (t *target) awaitReserved(timeout time.Duration) {
	if t.queue != nil {
		t.queue.await(timeout)
		return
	}
	t.async.requestOnDrained()
}

// withFile calls do after the writes so far. If the disk hangs, withFile returns before that call.
func (t *target) withFile(do func()) {
	if t.queue != nil {
		t.queue.submit(fileOp{do: do})
		return
	}
	do()
}

// write writes to a target that may block.
func (t *target) write(data []byte) {
	_, err := t.out.Write(data)
	t.report(err)
}

// writeFile writes to a regular file, and records when and by which process the output was written.
func (t *target) writeFile(data []byte, pid int) {
	_, err := t.file.WriteFrom(logfile.Origin{Index: t.marks, Author: t.author, PID: pid}, data)
	t.report(err)
}

// report counts and logs the result of a write.
func (t *target) report(err error) {
	if rotation, ok := errors.AsType[*logfile.RotationError](err); ok {
		t.counters.failures.Add(1)
		if !t.isUnrotated.Swap(true) {
			warnOfRotation(t.logger, t.name, rotation)
		}
		err = nil // The output is in the old file.
	} else if t.isUnrotated.Load() && t.counters.unrotated.Load() == nil {
		t.isUnrotated.Store(false)
	}
	if err != nil {
		t.counters.failures.Add(1)
		reason := redactError(err).Error()
		t.counters.lost.Store(&reason)
	}
	switch failed := err != nil; {
	case t.failing.Swap(failed) == failed:
	case errors.Is(err, logfile.ErrHeld):
		t.logger.Error("output of '" + t.name + "' is not written: " + redactError(err).Error())
	case failed:
		t.logger.Error("output of '" + t.name + "' is lost: " + redactError(err).Error())
	default:
		// If another target is still failing, its next write sets the error again.
		t.counters.lost.Store(nil)
	}
}

// flush waits up to flushTimeout for the pending output of a target that may block.
func (t *target) flush() {
	if t.async != nil {
		t.async.flush()
	}
}

func (t *target) close() {
	if t.printer != nil && t.printer.isMidLine {
		t.consume([]byte{'\n'}, 0)
		t.flush()
	}
	if t.file != nil {
		t.flush()
		t.withFile(func() { t.file.Close() })
	}
}

// prefixWriter prefixes each line with a name and a space.
type prefixWriter struct {
	to   io.Writer
	name string
}

func (n prefixWriter) Write(data []byte) (int, error) {
	var text []byte
	for line := range bytes.Lines(data) {
		text = append(append(append(text, n.name...), ' '), line...)
	}
	return n.to.Write(text)
}
