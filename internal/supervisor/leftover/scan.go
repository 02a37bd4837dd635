package leftover

import (
	"sync"

	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// A Scanner lets concurrent searches share one reading of /proc, which would otherwise be read for each of hundreds
// of processes that stop together. The zero value is ready for use. A nil *Scanner shares nothing.
type Scanner struct {
	// reading is held while /proc is read.
	reading sync.Mutex

	mu sync.Mutex
	// next is the reading that has not begun yet, or nil.
	next func() (map[int]procstat.Stat, map[int][]int)
}

// scan returns the result of scanProcesses, which the caller must not modify. The result always comes from a read that
// began after scan was called.
func (s *Scanner) scan() (known map[int]procstat.Stat, children map[int][]int) {
	if s == nil {
		return scanProcesses()
	}
	s.mu.Lock()
	if s.next == nil {
		s.next = sync.OnceValues(s.read)
	}
	next := s.next
	s.mu.Unlock()
	return next()
}

func (s *Scanner) read() (map[int]procstat.Stat, map[int][]int) {
	s.reading.Lock()
	defer s.reading.Unlock()
	s.mu.Lock()
	s.next = nil
	s.mu.Unlock()
	return scanProcesses()
}
