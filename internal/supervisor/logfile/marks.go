package logfile

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// A Mark records when, and from which process, the output at a log offset was read. It applies to all bytes up
// to the next Mark, or up to End. Output can lack a mark, for example because the daemon was killed before a flush.
type Mark struct {
	// File is the ID of the log file.
	File   uint64
	Offset int64
	Time   time.Time
	PID    int
	Author Author
	// End, if not zero, is the offset at which the output of this mark ends.
	End int64
	// Changed, if not zero, is when the file was last modified before this mark. It is set if the preceding output
	// was found in the file, and may therefore have no mark.
	Changed time.Time
	// runs is the result of encodeRuns, or "" if Author says all that is known.
	runs string
}

// Covers reports whether the byte at an offset between m and the next mark belongs to the output of m.
func (m *Mark) Covers(offset int64) bool { return m.End == 0 || offset < m.End }

// authorWith returns the Author of all output from m to the end of next, which is the next mark of the same file.
func (m *Mark) authorWith(next Mark) Author {
	if !m.Covers(next.Offset - 1) {
		return 0
	}
	return m.Author.join(next.Author)
}

const (
	// markInterval is the minimum time between two marks of a log. Lines within the interval share a timestamp.
	markInterval = time.Millisecond
	// flushDelay is how long marks are buffered so that they can be written together.
	flushDelay = time.Second
	// maxMarks limits the marks on disk for each log. Beyond the limit, every second mark of the older half is
	// dropped, so the times of old lines become less precise.
	maxMarks = 10_000
	markSize = 32
	// runBytesPerExtraMark raises that limit for a log whose marks have runs, so that its larger file is rewritten less often.
	runBytesPerExtraMark = 128
)

// A TimeIndex stores the marks of all logs of a daemon in a directory, with one file per log. A failure of the
// index never affects the logs.
type TimeIndex struct {
	dir    string
	logger *slog.Logger
	// maxUnused is maxUnusedLogs, except in tests.
	maxUnused int

	mu sync.Mutex
	// logs has the logs that have got a mark since their last release, by path.
	logs map[string]*logMarks
	// discarded has the paths whose marks the next sweep deletes.
	discarded []string
	// sweepTimer is nil unless a sweep is scheduled or running. needsSweep is true if a release awaits a sweep.
	sweepTimer *time.Timer
	needsSweep bool
	// cutoff is the time of the last call of Cutoff. Marks that are added afterwards always get a later time.
	cutoff           time.Time
	isFlushScheduled bool
	// timer is the most recently started flush timer.
	timer   *time.Timer
	closed  bool
	pending sync.WaitGroup

	// fileMu serializes access to the index files and guards failing. It must be locked before mu.
	fileMu  sync.Mutex
	failing bool
}

// OpenTimeIndex returns the index stored in dir. The directory is created on the first write.
func OpenTimeIndex(dir string, logger *slog.Logger) *TimeIndex {
	return &TimeIndex{dir: dir, logger: logger, maxUnused: maxUnusedLogs, logs: map[string]*logMarks{}}
}

// A LogIndex adds the marks of one log. It stays valid after the log was released.
type LogIndex struct {
	index *TimeIndex
	path  string
}

// logMarks is what the index holds in memory for a log in use.
type logMarks struct {
	LogIndex
	// last is the most recent mark, whether or not it has been written.
	last      Mark
	unwritten []Mark
	// count is the number of marks on disk, or -1 if unknown. TimeIndex.fileMu guards it.
	count int
	// runBytes is the size of the runs on disk, as of the last thinning. TimeIndex.fileMu guards it.
	runBytes   int
	forced     bool
	isReleased bool
}

// ForLog returns the index of one log. If m is nil, it returns nil, on which Add does nothing.
func (m *TimeIndex) ForLog(path string) *LogIndex {
	if m == nil {
		return nil
	}
	return &LogIndex{index: m, path: path}
}

// Add records a mark. The time of the mark is when its output was read.
func (l *LogIndex) Add(m Mark) {
	if l == nil {
		return
	}
	l.index.mu.Lock()
	defer l.index.mu.Unlock()
	marks := l.index.logs[l.path]
	if marks == nil {
		marks = &logMarks{LogIndex: *l, count: -1}
		l.index.logs[l.path] = marks
	}
	marks.add(m)
}

// add does the work of Add. The caller must hold TimeIndex.mu.
func (l *logMarks) add(m Mark) {
	l.isReleased = false
	continues := l.last.File == m.File && l.last.Offset <= m.Offset && l.last.PID == m.PID && l.last.Author == m.Author
	if l.index.closed {
		return
	}
	// A mark that has been flushed cannot be extended.
	if n := len(l.unwritten); n > 0 && continues && !l.forced && m.Time.Sub(l.last.Time) < markInterval {
		l.unwritten[n-1].End = m.End
		return
	}
	if m.Time.Sub(l.index.cutoff) < time.Microsecond {
		m.Time = l.index.cutoff.Add(time.Microsecond)
	}
	l.last = m
	l.forced = false
	// Limit memory use while the disk is unresponsive.
	if len(l.unwritten) >= maxMarks {
		l.unwritten = thinMarks(l.unwritten)
	}
	l.unwritten = append(l.unwritten, l.last)
	if !l.index.isFlushScheduled {
		l.index.isFlushScheduled = true
		l.index.pending.Add(1)
		l.index.timer = time.AfterFunc(flushDelay, func() {
			defer l.index.pending.Done()
			l.index.Flush()
		})
	}
}

// Cutoff returns a time that separates past from future output: existing marks are not after it, and all later
// marks are. It forces a new mark for the next chunk of every log.
func (m *TimeIndex) Cutoff() time.Time {
	if m == nil {
		return time.Now()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.logs {
		l.forced = true
	}
	m.cutoff = time.Now()
	// Marks are stored with microsecond precision.
	return m.cutoff.Truncate(time.Microsecond)
}

// Time returns the time of the chunk that process pid has just written: that of its mark, or else the current time.
func (l *LogIndex) Time(pid int) time.Time {
	now := time.Now()
	if l == nil {
		return now
	}
	l.index.mu.Lock()
	defer l.index.mu.Unlock()
	// A stale last mark means that marks are not being added for this log.
	marks := l.index.logs[l.path]
	if marks == nil || now.Sub(marks.last.Time) > time.Second {
		return now
	}
	// Other processes may have written to the same file since.
	for _, m := range slices.Backward(marks.unwritten) {
		if m.PID == pid {
			return m.Time
		}
	}
	return marks.last.Time
}

// Flush writes the buffered marks to disk.
func (m *TimeIndex) Flush() {
	m.fileMu.Lock()
	defer m.fileMu.Unlock()
	fresh := map[*logMarks][]Mark{}
	m.mu.Lock()
	m.isFlushScheduled = false
	for _, l := range m.logs {
		if len(l.unwritten) > 0 {
			fresh[l], l.unwritten = l.unwritten, nil
		}
	}
	m.mu.Unlock()
	var failed error
	for l, marks := range fresh {
		failed = errors.Join(failed, l.write(marks))
	}
	if failed != nil && !m.failing {
		m.logger.Warn("cannot save the timestamps of output", "error", failed)
	}
	m.failing = failed != nil
}

// Close flushes the marks, and deletes the marks that no reader needs.
func (m *TimeIndex) Close() {
	m.Flush()
	m.mu.Lock()
	m.closed = true
	if m.timer != nil && m.timer.Stop() {
		m.pending.Done()
	}
	if m.sweepTimer != nil && m.sweepTimer.Stop() {
		m.pending.Done()
	}
	m.mu.Unlock()
	m.pending.Wait()
	m.sweep()
}

func (m *TimeIndex) name(path string) string {
	sum := sha256.Sum256([]byte(path))
	return filepath.Join(m.dir, hex.EncodeToString(sum[:8])+".times")
}

// write appends the fresh marks to the file, which begins with the path of the log.
func (l *logMarks) write(fresh []Mark) error {
	name := l.index.name(l.path)
	if l.count < 0 {
		l.count = len(readMarks(name, l.path))
	}
	if l.count+len(fresh) > maxMarks+l.runBytes/runBytesPerExtraMark {
		marks := thinMarks(dropOverwritten(append(readMarks(name, l.path), fresh...)))
		l.runBytes = limitRuns(marks)
		for len(marks) > maxMarks {
			marks = thinMarks(marks)
			l.runBytes = limitRuns(marks)
		}
		l.count = len(marks)
		return replaceFile(name, encodeMarks([]byte(l.path+"\n"), marks))
	}
	if err := os.MkdirAll(l.index.dir, 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	var data []byte
	if l.count == 0 {
		if err := f.Truncate(0); err != nil {
			return err
		}
		data = []byte(l.path + "\n")
	}
	if _, err = f.Write(encodeMarks(data, fresh)); err != nil {
		l.count = -1
		return err
	}
	l.count += len(fresh)
	return nil
}

// thinMarks drops every second mark of the older half. The mark before a dropped mark then covers its output too,
// and keeps the authors in its runs. A mark stays if its runs do not fit there.
func thinMarks(marks []Mark) []Mark {
	older := marks[:len(marks)/2]
	rest := make([]Mark, 0, len(marks))
	for i := 0; i < len(older); i += 2 {
		kept := older[i]
		if i+1 == len(older) {
			rest = append(rest, kept)
			break
		}
		dropped := older[i+1]
		isFirstOfFile := dropped.File != kept.File && i+2 < len(marks) && marks[i+2].File == dropped.File
		switch {
		case dropped.File == kept.File && kept.canAbsorb(dropped):
			kept.absorb(dropped)
		case isFirstOfFile && dropped.canAbsorb(marks[i+2]):
			// The first mark of a file takes the place of the second, so that the file's first lines keep a time.
			dropped.absorb(marks[i+2])
			dropped.PID = marks[i+2].PID
			marks[i+2] = dropped
		case dropped.File == kept.File, isFirstOfFile:
			rest = append(rest, kept, dropped)
			continue
		}
		if kept.Author.IsSeveral() || kept.runs != "" {
			kept.PID = 0
		}
		rest = append(rest, kept)
	}
	return append(rest, marks[len(older):]...)
}

// dropOverwritten removes the marks whose output was lost when the file was truncated. That is the case if a later
// mark of the same file has the same or a lower offset. The result reuses the slice.
func dropOverwritten(marks []Mark) []Mark {
	lowest := map[uint64]int64{}
	first := len(marks)
	for _, m := range slices.Backward(marks) {
		if offset, isKnown := lowest[m.File]; !isKnown || m.Offset < offset {
			lowest[m.File] = m.Offset
			first--
			marks[first] = m
		}
	}
	return marks[first:]
}

func replaceFile(name string, data []byte) error {
	if err := os.WriteFile(name+".new", data, 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

// authorRecord is the file ID of a stored record that holds an Author instead of a mark. The Author is in the field of
// the offset, and applies to the later marks with the same PID. No file has this ID.
const authorRecord = 0

// boundsRecord is the PID of an authorRecord that holds End and Changed of the next mark instead of an Author. They are
// in the fields of the offset and the time.
const boundsRecord = math.MaxUint64

// runsRecord is the PID of an authorRecord that holds a part of the runs of the next mark, in the same two fields.
const runsRecord, runBytesPerRecord = math.MaxUint64 - 1, 16

func encodeMarks(to []byte, marks []Mark) []byte {
	to = slices.Grow(to, markSize*(len(marks)+1))
	record := func(fields ...uint64) {
		for _, n := range fields {
			to = binary.LittleEndian.AppendUint64(to, n)
		}
	}
	authors := map[int]Author{}
	for i, m := range marks {
		if author, isKnown := authors[m.PID]; !isKnown || author != m.Author {
			authors[m.PID] = m.Author
			record(authorRecord, uint64(m.Author), 0, uint64(m.PID))
		}
		isContinued := i+1 < len(marks) && marks[i+1].File == m.File && marks[i+1].Offset == m.End
		if !m.Changed.IsZero() || m.End != 0 && !isContinued {
			record(authorRecord, uint64(m.End), uint64(max(0, m.Changed.UnixMicro())), boundsRecord)
		}
		for part := range slices.Chunk([]byte(m.runs), runBytesPerRecord) {
			record(authorRecord, binary.LittleEndian.Uint64(part), binary.LittleEndian.Uint64(part[8:]), runsRecord)
		}
		record(m.File, uint64(m.Offset), uint64(m.Time.UnixMicro()), uint64(m.PID))
	}
	return to
}

// readMarks returns the stored marks of a log, oldest first. It returns none if the index file is unreadable or
// belongs to another log.
func readMarks(name, path string) (marks []Mark) {
	data, _ := os.ReadFile(name)
	data, ours := bytes.CutPrefix(data, []byte(path+"\n"))
	if !ours {
		return nil
	}
	marks = make([]Mark, 0, len(data)/markSize)
	authors := map[int]Author{}
	var m Mark
	var runs []byte
	for ; len(data) >= markSize; data = data[markSize:] {
		n := func(i int) uint64 { return binary.LittleEndian.Uint64(data[8*i:]) }
		pid := int(n(3))
		at := time.UnixMicro(int64(n(2)))
		switch {
		case n(0) != authorRecord:
			m.File, m.Offset, m.Time, m.PID, m.Author = n(0), int64(n(1)), at, pid, authors[pid]
			m.runs = string(runs)
			marks = append(marks, m)
			m, runs = Mark{}, runs[:0]
		case n(3) == runsRecord:
			runs = append(runs, data[8:8+runBytesPerRecord]...)
		case n(3) != boundsRecord:
			authors[pid] = Author(n(1))
		case n(2) == 0:
			m = Mark{End: int64(n(1))}
		default:
			m = Mark{End: int64(n(1)), Changed: at}
		}
	}
	return marks
}

// Read returns the marks of a log, grouped by file ID and sorted by offset. The paths are the names by which its
// Writers know the log.
func (m *TimeIndex) Read(paths ...string) map[uint64][]Mark {
	if m == nil {
		return nil
	}
	m.Flush()
	m.fileMu.Lock()
	defer m.fileMu.Unlock()
	var marks []Mark
	for _, path := range paths {
		marks = append(marks, readMarks(m.name(path), path)...)
	}
	if len(paths) > 1 {
		slices.SortStableFunc(marks, func(a, b Mark) int {
			return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.Offset, b.Offset))
		})
	}
	all := map[uint64][]Mark{}
	for _, one := range dropOverwritten(marks) {
		all[one.File] = append(all[one.File], one)
	}
	return all
}
