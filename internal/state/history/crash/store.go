package crash

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/lines"
)

const (
	// MaxPerProcess is the number of reports that are retained for each process.
	MaxPerProcess = 10
	// maxBytes bounds the total size of the retained reports. The oldest reports are removed first.
	maxBytes = 16 << 20
	// maxBuffered is the number of reports that stay in memory while writes fail.
	maxBuffered = 1000
	// writeDelay postpones completing and writing a report, so that this work does not delay the restart of the
	// program.
	writeDelay = 200 * time.Millisecond
)

// Store holds the crash reports of a node. It is safe for concurrent use.
type Store struct {
	logger  *slog.Logger
	file    lines.File
	writing *lines.Background
	kernel  kernelLog
	// isFailing is true if the most recent write failed.
	isFailing bool

	mu sync.Mutex
	// pending holds the reports that are not yet completed and written.
	pending []Report
	closed  bool
}

// Open returns a Store for the file at path, which is created with the first report. If path is empty, the
// reports are kept in memory only.
func Open(path string, logger *slog.Logger) *Store {
	s := &Store{
		logger: logger,
		file:   lines.File{Path: path, MaxBuffered: maxBuffered, Log: logger, NewFilter: newRetentionFilter},
	}
	s.writing = lines.NewBackground(s.write)
	return s
}

// SkipOldKills skips the existing kernel messages, so that the first report does not have to read thousands of
// them. Call it only while the daemon has no children.
func (s *Store) SkipOldKills() { s.kernel.skip() }

// newRetentionFilter returns a compaction filter that keeps the newest reports within MaxPerProcess and
// maxBytes. It must be called with lines from the newest to the oldest.
func newRetentionFilter() func(line []byte) bool {
	size, numbers := 0, map[string]int{}
	return func(line []byte) bool {
		var r struct {
			Name string `json:"Name"`
		}
		if json.Unmarshal(line, &r) != nil || r.Name == "" || numbers[r.Name] == MaxPerProcess ||
			size+len(line) > maxBytes {
			return false
		}
		numbers[r.Name]++
		size += len(line)
		return true
	}
}

// Add sets the time of a report and queues it for writing.
func (s *Store) Add(r Report) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	r.Time = history.FormatTime(time.Now())
	s.pending = append(s.pending, r)
	s.pending = s.pending[max(0, len(s.pending)-maxBuffered):]
	s.writing.Schedule(writeDelay)
}

// Close writes the pending reports and closes the file.
func (s *Store) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	// The write method has already logged any error.
	_ = s.writing.RunNow(context.Background())
	_ = s.file.Close()
	s.kernel.close()
}

// Select returns the reports of the processes whose names wanted accepts, newest first.
func (s *Store) Select(wanted func(name string) bool) []Report {
	return s.SelectNewest(math.MaxInt, wanted)
}

// SelectNewest is like Select but returns at most limit reports.
func (s *Store) SelectNewest(limit int, wanted func(name string) bool) []Report {
	s.writing.RunWithTimeout()
	found, numbers := []Report{}, map[string]int{}
	for line := range s.file.Backward() {
		r := Report{Output: []string{}}
		if json.Unmarshal(line, &r) != nil || r.Name == "" || numbers[r.Name] == MaxPerProcess || !wanted(r.Name) {
			continue
		}
		numbers[r.Name]++
		r.Number = numbers[r.Name]
		found = append(found, r)
		if len(found) == limit {
			break
		}
	}
	return found
}

// write completes the pending reports and appends them to the file. A failed write is retried with the next
// report or query. The file is not synced, so that a crash loop does not wear out the disk.
func (s *Store) write() error {
	s.mu.Lock()
	pending := s.pending
	s.pending = nil
	s.mu.Unlock()
	kills := sync.OnceValue(s.kernel.readOOMKills)
	var all [][]byte
	for i := range pending {
		pending[i].complete(kills)
		var line bytes.Buffer
		to := json.NewEncoder(&line)
		to.SetEscapeHTML(false)
		// Encoding cannot fail in practice, because a report has only numbers and strings.
		if to.Encode(pending[i]) == nil {
			all = append(all, line.Bytes())
		}
	}
	err := s.file.Append(all...)
	if err != nil && !s.isFailing {
		s.logger.Error("crash reports cannot be written, they are held in memory", "error", err)
	}
	s.isFailing = err != nil
	return err
}
