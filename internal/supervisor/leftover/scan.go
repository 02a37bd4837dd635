package leftover

import (
	"os"
	"sync"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// A Scanner lets concurrent searches share one reading of /proc, which would otherwise be read for each of hundreds
// of processes that stop together. The zero value is ready for use. A nil *Scanner shares nothing.
type Scanner struct {
	processes sharedReading[*processTable]
	orphans   sharedReading[bool]
}

// processTable is the result of scanProcesses. It is safe for concurrent use, and its maps must not be modified.
type processTable struct {
	known    map[int]procstat.Stat
	children map[int][]int
	// traits maps a pid to its *traits.
	traits sync.Map
}

func readProcessTable() *processTable {
	known, children := scanProcesses()
	return &processTable{known: known, children: children}
}

func (t *processTable) traitsOf(pid int) *traits {
	found, isKnown := t.traits.Load(pid)
	if !isKnown {
		found, _ = t.traits.LoadOrStore(pid, newTraits(pid))
	}
	return found.(*traits)
}

func (s *Scanner) scan() *processTable {
	if s == nil {
		return readProcessTable()
	}
	return s.processes.get(readProcessTable)
}

// hasOrphans reports whether this process has a child that it has inherited. All calls must pass the same reaper.
func (s *Scanner) hasOrphans(reaper Reaper) bool {
	read := func() bool { return !reaper.TracksAll(func() []int { return Children(os.Getpid()) }) }
	if s == nil {
		return read()
	}
	return s.orphans.get(read)
}

// A sharedReading lets the callers that arrive during one reading share the next one.
type sharedReading[T any] struct {
	// reading is held during a reading.
	reading sync.Mutex

	mu sync.Mutex
	// next is the reading that has not begun yet, or nil.
	next func() T
}

// get returns the result of read, or of the function of a concurrent caller. That function always began after get was
// called.
func (s *sharedReading[T]) get(read func() T) T {
	s.mu.Lock()
	if s.next == nil {
		s.next = sync.OnceValue(func() T {
			s.reading.Lock()
			defer s.reading.Unlock()
			s.mu.Lock()
			s.next = nil
			s.mu.Unlock()
			return read()
		})
	}
	next := s.next
	s.mu.Unlock()
	return next()
}
