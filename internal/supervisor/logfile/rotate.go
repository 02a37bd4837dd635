package logfile

import (
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// rotate rotates a full file. After an error, the current file stays in use and the next attempt is made
// maxBytes later. A read-only directory therefore neither loses output nor causes a retry on every write.
func (w *Writer) rotate() error {
	info, err := w.file.Stat()
	if err == nil && info.Size() < w.limit {
		// Another process has truncated the file, for example logrotate with copytruncate.
		w.log.measure(info.Size(), info.ModTime(), time.Now())
		return nil
	}
	if err == nil {
		err = w.startNewFile(info)
	}
	if err != nil {
		w.limit = w.log.size + w.maxBytes
		return w.failRotation(err)
	}
	return nil
}

// Rotate starts a new file regardless of the size limit, unless the current file is empty. All Writers of a file call
// it for the same rotation, so it does nothing if one of them has called it with the same time.
func (w *Writer) Rotate(due time.Time) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	if w.stream != nil {
		return nil
	}
	w.follow()
	if w.log.rotated.Equal(due) {
		return nil
	}
	info, err := w.file.Stat()
	if err == nil && info.Size() > 0 {
		err = w.startNewFile(info)
	}
	w.log.rotated = due
	if err != nil {
		return w.failRotation(err)
	}
	return nil
}

// A RotationError means that a log could not be rotated. No output is lost, but the file grows beyond its limit.
type RotationError struct{ Err error }

func (e *RotationError) Error() string { return "rotate log: " + e.Err.Error() }
func (e *RotationError) Unwrap() error { return e.Err }

// OnRotationError sets a callback that gets the cause of each failed rotation, and nil when a new file has ended a
// series of failures. The callback must not block or call the Writer. Call OnRotationError before the first Write.
func (w *Writer) OnRotationError(f func(error)) { w.onRotationError = f }

func (w *Writer) failRotation(cause error) error {
	w.setRotationError(cause)
	return &RotationError{Err: cause}
}

func (w *Writer) setRotationError(cause error) {
	if w.onRotationError != nil && (cause != nil || w.isUnrotated) {
		w.onRotationError(cause)
	}
	w.isUnrotated = cause != nil
}

// startNewFile switches to an empty file. If another process has already moved the current file away, the
// backups are not shifted again, because that would needlessly delete the oldest backup.
func (w *Writer) startNewFile(current fs.FileInfo) error {
	if !w.isNamed(current) {
		return w.open()
	}
	r := w.retention()
	if r.backups <= 0 {
		if err := w.file.Truncate(0); err != nil {
			return err
		}
		w.log.size, w.log.end = 0, 0
		w.limit = w.maxBytes
		w.setRotationError(nil)
		w.notifyRotated()
		return nil
	}
	if err := r.shiftBackups(); err != nil {
		return err
	}
	if err := w.open(); err != nil {
		return err
	}
	if r.compressor != nil {
		r.compressor.enqueue(r.path)
	}
	w.notifyRotated()
	return nil
}

// shiftBackups increments the number of every file of the log. Without a Compressor, .gz files stay in place as
// they do with Supervisor, except for those that a Compressor created earlier.
func (r retention) shiftBackups() error {
	if r.compressor != nil {
		r.compressor.renames.Lock()
		defer r.compressor.renames.Unlock()
	}
	h := History{path: r.path}
	// Scan the existing files instead of trying every number up to r.backups, which may be huge.
	for f := range h.scan {
		if f.number >= r.backups {
			break
		}
		if !f.isCompressed || f.number > 0 && (r.compressor != nil || f.hasOrigin) {
			h.files = append(h.files, f)
		}
	}
	for _, f := range slices.Backward(h.files) {
		to := File{number: f.number + 1, isCompressed: f.isCompressed}
		if err := safepath.Rename(h.name(f), h.name(to)); errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		to.isCompressed = !f.isCompressed
		if to.number == r.backups && (f.isCompressed || r.compressor != nil || h.isCompressedByUs(to.number)) {
			// The oldest backup may exist in the other form (plain or compressed), which the rename did not
			// overwrite.
			_ = safepath.Remove(h.name(to))
		}
	}
	return nil
}

// reopenIfMoved opens the path again if the current file has been moved away.
func (w *Writer) reopenIfMoved() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.unlock(w.lock())
	if w.stream != nil {
		return nil
	}
	current, err := w.file.Stat()
	if err != nil {
		// The Writer is closed.
		return nil
	}
	if w.isNamed(current) {
		return nil
	}
	return w.open()
}

func (w *Writer) notifyRotated() {
	if w.onRotate != nil {
		w.onRotate()
	}
}

// numbered returns the path of the i-th old file of a log; 0 is the log itself.
func numbered(path string, i int) string {
	if i == 0 {
		return path
	}
	return path + "." + strconv.Itoa(i)
}
