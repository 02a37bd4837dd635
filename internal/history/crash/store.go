package crash

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/lines"
)

const (
	// Kept is how many reports there are of each process.
	Kept = 10
	// maxBytes is the size of all that are kept: the oldest go when they are more.
	maxBytes = 16 << 20
	// maxHeld is how many reports wait in memory for a disk that does not take them.
	maxHeld = 1000
	// writeDelay is how long a report waits for its completion, which would delay the next start of the program.
	writeDelay = 200 * time.Millisecond
)

// Store has the reports of a node.
type Store struct {
	logger  *slog.Logger
	file    lines.File
	writing *lines.Background
	kernel  kernelLog
	failing bool // the last reports could not be written

	mu     sync.Mutex
	fresh  []Report // not yet complete
	closed bool
}

// Open returns the reports in a file, which is made with the first one. "" holds them in memory.
func Open(path string, logger *slog.Logger) *Store {
	s := &Store{logger: logger, file: lines.File{Path: path, Hold: maxHeld, Log: logger, Wanted: wanted}}
	s.writing = lines.NewBackground(s.write)
	return s
}

// SkipOldKills spares the first report the thousands of messages that the kernel has logged so far. It is for a daemon that has no children yet.
func (s *Store) SkipOldKills() { s.kernel.skip() }

// wanted returns a function that is asked for lines, from the newest to the oldest, which of them are kept.
func wanted() func(line []byte) bool {
	size, numbers := 0, map[string]int{}
	return func(line []byte) bool {
		var r struct {
			Name string `json:"Name"`
		}
		if json.Unmarshal(line, &r) != nil || r.Name == "" || numbers[r.Name] == Kept || size+len(line) > maxBytes {
			return false
		}
		numbers[r.Name]++
		size += len(line)
		return true
	}
}

// Add gives a report its time, and keeps it.
func (s *Store) Add(r Report) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	r.Time = history.At(time.Now())
	s.fresh = append(s.fresh, r)
	s.fresh = s.fresh[max(0, len(s.fresh)-maxHeld):]
	s.writing.Soon(writeDelay)
}

// Close writes what is held.
func (s *Store) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	_ = s.writing.Now(context.Background()) // errors were logged
	_ = s.file.Close()
	s.kernel.close()
}

// Select returns the reports of the processes that are wanted, newest first.
func (s *Store) Select(wanted func(name string) bool) []Report {
	return s.SelectNewest(math.MaxInt, wanted)
}

// SelectNewest is Select for at most limit reports.
func (s *Store) SelectNewest(limit int, wanted func(name string) bool) []Report {
	s.writing.Try()
	found, numbers := []Report{}, map[string]int{}
	for line := range s.file.Backward() {
		r := Report{Output: []string{}}
		if json.Unmarshal(line, &r) != nil || r.Name == "" || numbers[r.Name] == Kept || !wanted(r.Name) {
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

// write completes what is fresh and writes it. What the disk does not take is tried again with the next report, or when a client asks. There is no sync: a
// program that crashes all the time must not wear out the disk.
func (s *Store) write() error {
	s.mu.Lock()
	fresh := s.fresh
	s.fresh = nil
	s.mu.Unlock()
	kills := sync.OnceValue(s.kernel.killedForMemory)
	var all [][]byte
	for i := range fresh {
		fresh[i].complete(kills)
		var line bytes.Buffer
		to := json.NewEncoder(&line)
		to.SetEscapeHTML(false)
		if to.Encode(fresh[i]) == nil { // numbers and texts always have a form
			all = append(all, line.Bytes())
		}
	}
	err := s.file.Append(all...)
	if err != nil && !s.failing {
		s.logger.Error("crash reports cannot be written, they are held in memory", "error", err)
	}
	s.failing = err != nil
	return err
}
