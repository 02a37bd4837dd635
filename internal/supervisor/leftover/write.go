package leftover

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// append queues a record. The caller must hold mu. After a failed write, the next record or Retry rewrites the
// file.
func (f *File) append(l record) {
	// Encoding a record cannot fail.
	text, _ := json.Marshal(l)
	f.pending = append(append(f.pending, text...), '\n')
	// The disk is not keeping up. Drop the backlog and force a full rewrite instead.
	if len(f.pending) > slack {
		f.pending = []byte("\n")
		f.size = 0
	}
	f.startWriter()
}

// startWriter starts the writer goroutine unless it is running. The caller must hold mu.
func (f *File) startWriter() {
	if !f.isWriting {
		f.isWriting = true
		go f.run()
	}
}

// flushLatch returns a latch that opens when all pending records are written, or nil if there are none. The
// caller must hold mu.
func (f *File) flushLatch() *latch.Latch {
	if !f.isWriting {
		return nil
	}
	l := f.latches.Get()
	f.waiting = append(f.waiting, l)
	return l
}

// unlockAndAwait releases mu and waits up to writeTimeout for the pending records to be written. After one
// timeout, later callers do not wait until the disk has caught up.
func (f *File) unlockAndAwait() {
	var written *latch.Latch
	if !f.isStalled {
		written = f.flushLatch()
	}
	f.mu.Unlock()
	if written == nil || written.Wait(writeTimeout) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isWriting && !f.isStalled {
		f.isStalled = true
		WarnUnsaved(f.log, errors.New(f.path+" does not respond"))
	}
}

// run is the writer goroutine. It exits when no records are pending.
func (f *File) run() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for begin := true; begin || len(f.pending) > 0; begin = false {
		text := f.pending
		needsRewrite := f.size == 0 || f.size >= f.limit
		f.pending = nil
		if needsRewrite {
			text = f.snapshot()
		}
		f.mu.Unlock()
		size, err := f.writeOut(text, needsRewrite)
		f.mu.Lock()
		f.noteWrite(size, needsRewrite, err)
	}
	for _, l := range f.waiting {
		l.Open()
	}
	f.isWriting = false
	f.waiting = f.waiting[:0]
	f.isStalled = false
}

// noteWrite records the result of a write. The caller must hold mu.
func (f *File) noteWrite(size int64, isRewrite bool, err error) {
	switch {
	case err != nil:
		f.size = 0
		if !f.hasFailed {
			WarnUnsaved(f.log, err)
		}
	case isRewrite:
		f.size, f.limit = size, 2*size+slack
	default:
		f.size += size
	}
	f.hasFailed = err != nil
}

// WarnUnsaved logs that the file cannot be written, and why.
func WarnUnsaved(log *slog.Logger, cause error) {
	log.Warn("cannot save the list of child processes: if the daemon is killed, the next one will not find them",
		"error", cause)
}

func (f *File) writeOut(text []byte, needsRewrite bool) (size int64, err error) {
	if needsRewrite {
		return f.rewrite(text)
	}
	n, err := f.file.Write(text)
	return int64(n), err
}

// snapshot encodes the current state as the content of a new file. The caller must hold mu.
func (f *File) snapshot() []byte {
	var text bytes.Buffer
	out := json.NewEncoder(&text)
	// Encoding a record cannot fail.
	add := func(l record) { _ = out.Encode(l) }
	add(f.self)
	for _, id := range slices.Sorted(maps.Keys(f.starting)) {
		add(record{ID: id, Child: f.starting[id]})
	}
	for _, pid := range slices.Sorted(maps.Keys(f.running)) {
		add(record{Child: f.running[pid]})
	}
	for _, namespec := range slices.Sorted(maps.Keys(f.postStops)) {
		add(record{ID: postStopID, PostStopDue: namespec})
	}
	for _, l := range f.stops.records() {
		add(l)
	}
	return text.Bytes()
}

// rewrite atomically replaces the file with the given content.
func (f *File) rewrite(text []byte) (size int64, err error) {
	temp := f.path + ".tmp"
	file, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o600)
	if err != nil {
		return 0, err
	}
	if _, err = file.Write(text); err == nil {
		err = os.Rename(temp, f.path)
	}
	if err != nil {
		file.Close()
		// Remove the temporary file, because it may occupy the last free space of a full disk.
		os.Remove(temp)
		return 0, err
	}
	if f.file != nil {
		f.file.Close()
	}
	f.file = file
	return int64(len(text)), nil
}
