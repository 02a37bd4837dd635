package logfile

import (
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"
)

// fileKey identifies a regular file, by whichever name it was opened. The zero value stands for no file.
type fileKey struct{ device, id uint64 }

// A sharedLog is what the Writers of one regular file have in common. They write and rotate under its lock, so a file
// that hangs blocks only its own Writers. When one Writer moves on to a new file, the sharedLog moves with it, and the
// others open their paths again before they write.
type sharedLog struct {
	mu sync.Mutex
	// key is the current file. It is zero if the sharedLog is not in sharedLogs.
	key     fileKey
	writers []*Writer
	// size counts the bytes toward the next rotation. It leaves out what other processes append, because two daemons
	// that rotate at the same moment would overwrite each other's backups.
	size int64
	// end is the offset of the next write. It is too low if another process has appended since the last measurement.
	end int64
	// measured is when end was last compared with the file.
	measured time.Time
	// truncated is the approximate time at which another process truncated the file, or zero. The next mark resets it.
	truncated time.Time
	// changed is the modification time of output that a measurement has found in the file. The next write resets it.
	changed time.Time
	// rotated is the argument of the last call of Rotate.
	rotated time.Time
	// index is the index that received the last mark. It is nil before the first mark.
	index *LogIndex
}

// sharedLogs maps a fileKey to its *sharedLog. An entry changes only under the lock of its sharedLog.
var sharedLogs sync.Map

// lock acquires a slot of the Writer's disk, and then locks w.log. It returns the disk, which unlock needs. The caller
// must hold w.mu.
func (w *Writer) lock() *disk {
	d := w.disk.acquire()
	w.log.mu.Lock()
	return d
}

// unlock undoes lock. The Writer may have changed to another sharedLog in between.
func (w *Writer) unlock(d *disk) {
	w.log.mu.Unlock()
	d.release()
}

// share attaches w to the sharedLog of the file with the given key. The caller holds the lock of w.log before and after
// the call, although w.log may change. While w waits for the new lock, the other Writers may rotate the file, so w may
// be behind when share returns.
func (w *Writer) share(key fileKey) {
	leads := !w.isBehind() || w.log.key == fileKey{}
	w.key = key
	if key == w.log.key || leads && w.log.moveTo(key) {
		return
	}
	w.leave()
	w.key = key
	for key != (fileKey{}) && !w.log.moveTo(key) {
		if other, found := sharedLogs.Load(key); found {
			w.log.mu.Unlock()
			w.log = other.(*sharedLog)
			w.log.mu.Lock()
			w.log.writers = append(w.log.writers, w)
			return
		}
	}
}

// leave detaches w from its sharedLog, and unlocks that log. It gives w a new, locked sharedLog that has no file.
func (w *Writer) leave() {
	if l := w.log; l != nil {
		l.writers = slices.DeleteFunc(l.writers, func(other *Writer) bool { return other == w })
		if len(l.writers) == 0 {
			l.moveTo(fileKey{})
		}
		l.mu.Unlock()
	}
	w.key, w.log = fileKey{}, &sharedLog{writers: []*Writer{w}}
	w.log.mu.Lock()
}

// moveTo detaches l from its file, and registers l for the file with the given key. It returns false if the key is zero,
// or if that file already has a sharedLog.
func (l *sharedLog) moveTo(key fileKey) bool {
	sharedLogs.CompareAndDelete(l.key, l)
	l.key, l.size, l.end, l.truncated, l.changed = fileKey{}, 0, 0, time.Time{}, time.Time{}
	if key == (fileKey{}) {
		return false
	}
	if _, isTaken := sharedLogs.LoadOrStore(key, l); isTaken {
		return false
	}
	l.key = key
	return true
}

// isBehind reports whether another Writer has moved on to a new file.
func (w *Writer) isBehind() bool { return w.key != w.log.key }

// follow opens the path again if w is behind. If that fails, the old file stays in use.
func (w *Writer) follow() {
	if w.isBehind() && w.open() != nil && w.isBehind() {
		w.share(w.key)
	}
}

// measure records the real size and modification time of the file, and detects a truncation.
func (l *sharedLog) measure(size int64, changed, now time.Time) {
	if size > l.end {
		l.changed = changed
	}
	if size < l.end {
		// Another process has truncated the file, for example logrotate with copytruncate. The present content was
		// written within checkInterval of the last measurement, because a later write would have measured again.
		l.truncated = l.measured
	}
	l.size, l.end, l.measured = min(l.size, size), size, now
}

// mark records the origin of the chunk that is written next, which has the given size.
func (l *sharedLog) mark(from Origin, size int, now time.Time) {
	m := Mark{File: l.key.id, Offset: l.end, Time: now, PID: from.PID, Author: from.Author, Changed: l.changed}
	if from.Index == nil || l.index != nil && l.index.path != from.Index.path {
		// Each path of the file has its own index. The index of the previous mark gets this mark too, because it would
		// otherwise attribute the chunk to the previous author. The mark has no End, because that index gets no
		// marks for the chunks that follow.
		l.index.Add(m)
	}
	if from.Index == nil {
		return
	}
	if !l.truncated.IsZero() && l.end > 0 {
		first := Mark{File: m.File, Time: l.truncated, PID: m.PID, Author: m.Author}
		if len(l.writers) > 1 {
			first.PID, first.Author = 0, severalAuthors
		}
		from.Index.Add(first)
	}
	l.index, l.truncated = from.Index, time.Time{}
	m.End = m.Offset + int64(size)
	l.index.Add(m)
}

// retention says where the rotated files of a log are, how many are kept, and whether they are compressed.
type retention struct {
	path       string
	backups    int
	compressor *Compressor
}

// retention combines the settings of all Writers of the file. It keeps the largest number of backups, and compresses them
// if any Writer does.
func (w *Writer) retention() retention {
	r := retention{path: w.ownName()}
	for _, other := range w.log.writers {
		r.backups = max(r.backups, other.backups)
		if other.compressor != nil {
			r.compressor = other.compressor
		}
	}
	return r
}

// ownName returns the path under which the file is renamed or removed. That is the Writer's path, unless it is a
// symbolic link to the path of another Writer.
func (w *Writer) ownName() string {
	for _, other := range w.log.writers {
		if other.path == w.path {
			continue
		}
		if own, err := os.Lstat(w.path); err != nil || own.Mode()&fs.ModeSymlink == 0 {
			break
		}
		if named, err := os.Lstat(other.path); err == nil && w.isNamed(named) {
			return other.path
		}
	}
	return w.path
}

// isNamed reports whether the path of the Writer leads to the given file.
func (w *Writer) isNamed(file fs.FileInfo) bool {
	named, err := os.Stat(w.path)
	return err == nil && os.SameFile(named, file)
}
