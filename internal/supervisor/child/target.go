package child

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// target is one of the places where a log goes.
type target struct {
	out       io.Writer
	file      *logfile.Writer    // out, if it is a file
	print     *printed           // out, if it is that
	formatted bool               // it gets whole lines with their times, and not the raw output
	slow      *slow              // writes in place of the actor to what may wait; nil for a regular file
	queue     *fileQueue         // writes in place of the actor to a regular file; nil for other targets
	marks     *logfile.MarkedLog // nil unless this is the file of the stream that has marks

	name    string // of the process
	logger  *slog.Logger
	failing atomic.Bool // the last write went wrong, which is said once
	counted *traffic
}

// take writes a piece of output. A target that cannot be written loses it; the child is not disturbed.
func (t *target) take(data []byte, pid int) {
	switch {
	case len(data) == 0:
	case t.queue != nil:
		t.queue.write(data, pid)
	default:
		t.mark(pid)
		if t.print != nil {
			t.print.open = data[len(data)-1] != '\n'
		}
		t.slow.write(data)
	}
}

// mark records when, and by which process, the next piece of output was written.
func (t *target) mark(pid int) {
	if t.marks != nil {
		t.file.Mark(t.marks, pid)
	}
}

// withFile calls do after the writes so far. If the disk hangs, withFile returns before that call.
func (t *target) withFile(do func()) {
	if t.queue != nil {
		t.queue.submit(fileOp{do: do})
		return
	}
	do()
}

func (t *target) write(data []byte) {
	_, err := t.out.Write(data)
	if err != nil {
		t.counted.failures.Add(1)
		why := redactError(err).Error()
		t.counted.lost.Store(&why)
	}
	switch failed := err != nil; {
	case t.failing.Swap(failed) == failed:
	case errors.Is(err, logfile.ErrHeld):
		t.logger.Error("output of '" + t.name + "' is not written: " + redactError(err).Error())
	case failed:
		t.logger.Error("output of '" + t.name + "' is lost: " + redactError(err).Error())
	default:
		t.counted.lost.Store(nil) // another target that still fails says so with its next write
	}
}

// settle waits a moment until all has been written that is on its way.
func (t *target) settle() {
	if t.slow != nil {
		t.slow.settle()
	}
}

func (t *target) close() {
	if t.print != nil && t.print.open {
		t.take([]byte{'\n'}, 0)
		t.settle()
	}
	if t.file != nil {
		t.settle()
		t.withFile(func() { t.file.Close() })
	}
}

// named writes a name before each line.
type named struct {
	to   io.Writer
	name string
}

func (n named) Write(data []byte) (int, error) {
	var text []byte
	for line := range bytes.Lines(data) {
		text = append(append(append(text, n.name...), ' '), line...)
	}
	return n.to.Write(text)
}
