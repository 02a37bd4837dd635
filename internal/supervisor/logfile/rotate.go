package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/safepath"
)

// rotate moves the full file out of the way. On an error the current file stays in use and the next attempt waits until
// maxBytes more are written, so that a directory without write permission costs neither output nor a try at each write.
func (w *Writer) rotate() error {
	info, err := w.file.Stat()
	if err == nil && info.Size() < w.limit {
		w.size = info.Size() // truncated by somebody else, as logrotate's copytruncate does
		return nil
	}
	if err == nil {
		err = w.turnOver(info)
	}
	if err != nil {
		w.limit = w.size + w.maxBytes
		return fmt.Errorf("rotate log: %w", err)
	}
	return nil
}

// Rotate begins a new file, whatever the size of the current one is, unless that is empty.
func (w *Writer) Rotate() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	if w.stream {
		return nil
	}
	info, err := w.file.Stat()
	if err == nil && info.Size() > 0 {
		err = w.turnOver(info)
	}
	if err != nil {
		return fmt.Errorf("rotate log: %w", err)
	}
	return nil
}

// turnOver starts an empty file. A path that names another file than the one written, or none, was already moved by
// somebody else: shifting the backups once more would lose the oldest for nothing.
func (w *Writer) turnOver(current fs.FileInfo) error {
	if named, err := os.Stat(w.path); err != nil || !os.SameFile(named, current) {
		return w.open()
	}
	if w.backups <= 0 {
		if err := w.file.Truncate(0); err != nil {
			return err
		}
		w.size = 0
		w.limit = w.maxBytes
		w.told()
		return nil
	}
	if err := w.shift(); err != nil {
		return err
	}
	if err := w.open(); err != nil {
		return err
	}
	if w.compressor != nil {
		w.compressor.add(w.path)
	}
	w.told()
	return nil
}

// shift gives all files the next number. Without a Compressor, files of gzip stay where they are, as with Supervisor, but those that one has made.
func (w *Writer) shift() error {
	if w.compressor != nil {
		w.compressor.renames.Lock()
		defer w.compressor.renames.Unlock()
	}
	h := History{path: w.path}
	for f := range h.look { // and not each number up to backups, which may be huge
		if f.number >= w.backups {
			break
		}
		if !f.packed || f.number > 0 && (w.compressor != nil || f.marked) {
			h.files = append(h.files, f)
		}
	}
	for _, f := range slices.Backward(h.files) {
		to := File{number: f.number + 1, packed: f.packed}
		if err := safepath.Rename(h.name(f), h.name(to)); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		to.packed = !f.packed
		if to.number == w.backups && (f.packed || w.compressor != nil || h.isMarked(to.number)) {
			_ = safepath.Remove(h.name(to)) // the oldest one, which is there rarely in this form
		}
	}
	return nil
}

// moveOn begins to write to the file at the path, when the current one was moved away.
func (w *Writer) moveOn() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.disk.enter().leave()
	if w.stream {
		return nil
	}
	current, err := w.file.Stat()
	if err != nil {
		return nil // it was closed
	}
	if named, err := os.Stat(w.path); err == nil && os.SameFile(named, current) {
		return nil
	}
	return w.open()
}

func (w *Writer) told() {
	if w.rotated != nil {
		w.rotated()
	}
}

// numbered returns the path of the i-th old file of a log; 0 is the log itself.
func numbered(path string, i int) string {
	if i == 0 {
		return path
	}
	return path + "." + strconv.Itoa(i)
}
