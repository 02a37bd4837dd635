package logfile

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// Mark tells when a piece of a log was read, and from which process. It holds up to the next one.
type Mark struct {
	File   uint64 // ID of the file
	Offset int64
	Time   time.Time
	PID    int
}

const (
	// markEvery is the time in which no second mark is made of a log: lines that are nearer to each other have the time of the first.
	markEvery = time.Millisecond
	// marksDelay is how long marks may wait to be written together.
	marksDelay = time.Second
	// maxMarks is how many there are of a log on disk. When there are more, every second one of the older half goes: of old lines less is known.
	maxMarks = 10_000
	markSize = 32
)

// Marks keeps the marks of all logs of a daemon in a directory, a file for each log. Nothing that is wrong with them disturbs a log.
type Marks struct {
	dir    string
	logger *slog.Logger

	mu      sync.Mutex
	logs    map[string]*MarkedLog // by path
	cut     time.Time             // of Now: marks are older or newer, whenever their Add comes
	armed   bool
	timer   *time.Timer // the latest one
	closed  bool
	pending sync.WaitGroup

	disk    sync.Mutex // of those who read and write files; it is taken before mu
	failing bool
}

// OpenMarks returns the marks that are kept in a directory, which is made when there is something to be kept.
func OpenMarks(dir string, logger *slog.Logger) *Marks {
	return &Marks{dir: dir, logger: logger, logs: map[string]*MarkedLog{}}
}

// MarkedLog are the marks of one log.
type MarkedLog struct {
	all    *Marks
	path   string
	last   Mark // of those that were made, whether written or not
	fresh  []Mark
	count  int // on disk; -1 when that is not known. It belongs to disk
	forced bool
}

// Of returns the marks of a log; nil, on which Add does nothing, when there are no Marks.
func (m *Marks) Of(path string) *MarkedLog {
	if m == nil {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.logs[path]
	if l == nil {
		l = &MarkedLog{all: m, path: path, count: -1}
		m.logs[path] = l
	}
	return l
}

// Add tells that what is written to a log from now on was read at this moment.
func (l *MarkedLog) Add(file uint64, offset int64, at time.Time, pid int) {
	if l == nil {
		return
	}
	l.all.mu.Lock()
	defer l.all.mu.Unlock()
	if l.last.File == file && l.last.PID == pid && !l.forced && at.Sub(l.last.Time) < markEvery || l.all.closed {
		return
	}
	if at.Sub(l.all.cut) < time.Microsecond {
		at = l.all.cut.Add(time.Microsecond)
	}
	l.last = Mark{file, offset, at, pid}
	l.forced = false
	if len(l.fresh) >= maxMarks { // the disk stands still
		l.fresh = thin(l.fresh)
	}
	l.fresh = append(l.fresh, l.last)
	if !l.all.armed {
		l.all.armed = true
		l.all.pending.Add(1)
		l.all.timer = time.AfterFunc(marksDelay, func() {
			defer l.all.pending.Done()
			l.all.Flush()
		})
	}
}

// Now has the next piece of each log get a mark of its own, and returns a moment that divides them: what was written by now has marks up to that moment,
// all else has later ones.
func (m *Marks) Now() time.Time {
	if m == nil {
		return time.Now()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.logs {
		l.forced = true
	}
	m.cut = time.Now()
	return m.cut.Truncate(time.Microsecond) // as marks are on disk
}

// Time returns the time of a piece that was just written: the time of its mark, if it has one.
func (l *MarkedLog) Time() time.Time {
	now := time.Now()
	if l == nil {
		return now
	}
	l.all.mu.Lock()
	defer l.all.mu.Unlock()
	if now.Sub(l.last.Time) > time.Second { // the log has no marks any more
		return now
	}
	return l.last.Time
}

// Flush writes what waits.
func (m *Marks) Flush() {
	m.disk.Lock()
	defer m.disk.Unlock()
	fresh := map[*MarkedLog][]Mark{}
	m.mu.Lock()
	m.armed = false
	for _, l := range m.logs {
		if len(l.fresh) > 0 {
			fresh[l], l.fresh = l.fresh, nil
		}
	}
	m.mu.Unlock()
	var failed error
	for l, marks := range fresh {
		failed = errors.Join(failed, l.write(marks))
	}
	if failed != nil && !m.failing {
		m.logger.Warn("times of output are not kept", "error", failed)
	}
	m.failing = failed != nil
}

// Close writes what waits, and forgets logs that are gone.
func (m *Marks) Close() {
	m.Flush()
	m.mu.Lock()
	m.closed = true
	if m.timer != nil && m.timer.Stop() {
		m.pending.Done()
	}
	m.mu.Unlock()
	m.pending.Wait()
	names, _ := filepath.Glob(filepath.Join(m.dir, "*.times")) // the pattern is a good one
	for _, name := range names {
		data, err := os.ReadFile(name)
		path, _, _ := bytes.Cut(data, []byte("\n"))
		if _, gone := os.Stat(string(path)); err == nil && errors.Is(gone, os.ErrNotExist) {
			os.Remove(name)
		}
	}
}

func (m *Marks) name(path string) string {
	sum := sha256.Sum256([]byte(path))
	return filepath.Join(m.dir, hex.EncodeToString(sum[:8])+".times")
}

// write appends the fresh marks to the file, which begins with the path of the log.
func (l *MarkedLog) write(fresh []Mark) error {
	name := l.all.name(l.path)
	if l.count < 0 {
		l.count = len(readMarks(name, l.path))
	}
	if l.count+len(fresh) > maxMarks {
		marks := thin(append(readMarks(name, l.path), fresh...))
		l.count = len(marks)
		return replace(name, encodeMarks([]byte(l.path+"\n"), marks))
	}
	if err := os.MkdirAll(l.all.dir, 0o700); err != nil {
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

// thin leaves out every second mark of the older half.
func thin(marks []Mark) []Mark {
	older := marks[:len(marks)/2]
	rest := make([]Mark, 0, len(marks))
	for i := 0; i < len(older); i += 2 {
		rest = append(rest, older[i])
	}
	return append(rest, marks[len(older):]...)
}

func replace(name string, data []byte) error {
	if err := os.WriteFile(name+".new", data, 0o600); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

func encodeMarks(to []byte, marks []Mark) []byte {
	for _, m := range marks {
		for _, n := range []uint64{m.File, uint64(m.Offset), uint64(m.Time.UnixMicro()), uint64(m.PID)} {
			to = binary.LittleEndian.AppendUint64(to, n)
		}
	}
	return to
}

// readMarks returns the marks of a log that are on disk, oldest first; none when the file is another one's or cannot be read.
func readMarks(name, path string) (marks []Mark) {
	data, _ := os.ReadFile(name)
	data, ours := bytes.CutPrefix(data, []byte(path+"\n"))
	if !ours {
		return nil
	}
	for ; len(data) >= markSize; data = data[markSize:] {
		n := func(i int) uint64 { return binary.LittleEndian.Uint64(data[8*i:]) }
		marks = append(marks, Mark{File: n(0), Offset: int64(n(1)), Time: time.UnixMicro(int64(n(2))), PID: int(n(3))})
	}
	return marks
}

// Read returns the marks of a log, by the IDs of its files and in the order of their offsets.
func (m *Marks) Read(path string) map[uint64][]Mark {
	if m == nil {
		return nil
	}
	m.Flush()
	m.disk.Lock()
	defer m.disk.Unlock()
	all := map[uint64][]Mark{}
	for _, one := range readMarks(m.name(path), path) {
		all[one.File] = append(all[one.File], one)
	}
	for _, marks := range all {
		slices.SortStableFunc(marks, func(a, b Mark) int { return cmp.Compare(a.Offset, b.Offset) })
	}
	return all
}
