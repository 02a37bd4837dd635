package history

import (
	"bytes"
	"iter"
	"math"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// followerGrace is how far a follower, such as a notification, may lag behind a burst and still get all its records.
	followerGrace = 10 * time.Second
	// maxEvictedBytes limits the memory that each partition uses for evicted lines.
	maxEvictedBytes = 4 << 20
)

// evictedLines keeps recent lines in memory after the size limit has pushed them out of the files, so that followers
// can still read them. It drops all lines followerGrace after the last call of add. It is safe for concurrent use.
type evictedLines struct {
	mu sync.Mutex
	// lines is in order of age, oldest first. Its elements are never modified.
	lines  [][]byte
	expiry *time.Timer
}

// add appends lines, which must be newer than the lines in e. It drops the oldest lines beyond maxEvictedBytes.
func (e *evictedLines) add(lines [][]byte) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lines = append(e.lines, lines...)
	e.lines = e.lines[countExcess(e.lines, maxEvictedBytes):]
	if e.expiry == nil {
		e.expiry = time.AfterFunc(followerGrace, e.clear)
	} else {
		e.expiry.Reset(followerGrace)
	}
}

// addFile keeps the lines of a file that is about to be removed.
func (e *evictedLines) addFile(path string) {
	data, _ := os.ReadFile(path) // If the file is unreadable, followers could not have read it either.
	e.add(slices.Collect(bytes.Lines(data)))
}

// clear drops all lines.
func (e *evictedLines) clear() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lines = nil
	if e.expiry != nil {
		e.expiry.Stop()
	}
}

// after returns the stored records and then the older evicted ones, newest first. It reads the evicted lines last, so
// it also finds the records of files that are removed during the iteration.
func (e *evictedLines) after(stored iter.Seq[Record]) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		oldest := math.MaxInt
		for r := range stored {
			oldest = r.ID
			if !yield(r) {
				return
			}
		}
		e.mu.Lock()
		lines := e.lines
		e.mu.Unlock()
		for _, line := range slices.Backward(lines) {
			r, ok := decodeRecord(line)
			if !ok || r.ID >= oldest {
				continue
			}
			oldest = r.ID
			if !yield(r) {
				return
			}
		}
	}
}
