package logfile

import (
	"bufio"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// maxUnusedLogs is how many logs keep their marks although no process writes to them. Their programs may return,
	// and the logs of former replicas can still be read.
	maxUnusedLogs = 4000
	// sweepDelay lets the logs that are released together share one sweep.
	sweepDelay = 2 * time.Second
)

// Release notes that a process with this log was removed. The marks stay while the log exists, and is among the
// maxUnusedLogs that were written last. Release never waits for the disk, and m may be nil.
func (m *TimeIndex) Release(path string) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if l := m.logs[path]; l != nil {
		l.isReleased = true
	}
	m.needsSweep = true
	m.scheduleSweep()
}

// Discard is like Release for a log that the daemon will never read again. Its marks are deleted.
func (m *TimeIndex) Discard(path string) {
	if m == nil {
		return
	}
	m.mu.Lock()
	m.discarded = append(m.discarded, path)
	m.mu.Unlock()
	m.Release(path)
}

// scheduleSweep starts a sweep after sweepDelay if one is needed. The caller must hold mu.
func (m *TimeIndex) scheduleSweep() {
	if !m.needsSweep || m.sweepTimer != nil || m.closed {
		return
	}
	m.pending.Add(1)
	m.sweepTimer = time.AfterFunc(sweepDelay, func() {
		defer m.pending.Done()
		m.sweep()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.sweepTimer = nil
		m.scheduleSweep()
	})
}

// sweep applies the rules of Release and Discard. It holds no lock while it looks at a log, whose disk may hang.
func (m *TimeIndex) sweep() {
	m.Flush()
	m.dropReleased()
	kept := 0
	for _, f := range m.listFiles() {
		isInUse, isClosed := m.usage(f.log)
		if isInUse && !isClosed {
			continue
		}
		_, err := os.Stat(f.log)
		if errors.Is(err, fs.ErrNotExist) || !isInUse && kept == m.maxUnused {
			m.removeUnlessWritten(f)
		} else if !isInUse {
			kept++
		}
	}
}

// dropReleased frees the memory of released logs, and deletes the marks of discarded ones.
func (m *TimeIndex) dropReleased() {
	m.fileMu.Lock()
	defer m.fileMu.Unlock()
	m.mu.Lock()
	discarded := m.discarded
	m.discarded, m.needsSweep = nil, false
	for _, path := range discarded {
		delete(m.logs, path)
	}
	maps.DeleteFunc(m.logs, func(_ string, l *logMarks) bool { return l.isReleased && len(l.unwritten) == 0 })
	m.mu.Unlock()
	for _, path := range discarded {
		os.Remove(m.name(path)) // A log without output has no marks.
	}
}

// usage reports whether a log has got marks since its last release, and whether the index is closed.
func (m *TimeIndex) usage(path string) (isInUse, isClosed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.logs[path] != nil, m.closed
}

// removeUnlessWritten removes a file, unless its log has come into use since the sweep has judged it.
func (m *TimeIndex) removeUnlessWritten(f marksFile) {
	m.fileMu.Lock()
	defer m.fileMu.Unlock()
	if isInUse, isClosed := m.usage(f.log); !isInUse || isClosed {
		os.Remove(f.name) // The next sweep tries again.
	}
}

// A marksFile is a file of the index, with the path of its log.
type marksFile struct {
	name, log string
	changed   time.Time
}

// listFiles returns the readable files of the index, the newest first.
func (m *TimeIndex) listFiles() (files []marksFile) {
	entries, _ := os.ReadDir(m.dir) // The first write creates the directory.
	for _, entry := range entries {
		if f, err := readHeader(filepath.Join(m.dir, entry.Name())); err == nil {
			files = append(files, f)
		}
	}
	slices.SortFunc(files, func(a, b marksFile) int { return b.changed.Compare(a.changed) })
	return files
}

func readHeader(name string) (marksFile, error) {
	file, err := os.Open(name)
	if err != nil {
		return marksFile{}, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return marksFile{}, err
	}
	log, err := bufio.NewReaderSize(file, 256).ReadString('\n')
	return marksFile{name: name, log: strings.TrimSuffix(log, "\n"), changed: info.ModTime()}, err
}
