package stats

import "sync/atomic"

// series keeps the last depth values for one writer and any number of lock-free readers. Published values are
// never overwritten: the writer appends to a buffer slightly longer than depth, publishes its tail, and moves
// to a new buffer when the old buffer is full.
type series[T any] struct {
	depth     int
	buffer    []T // used only by the writer
	published atomic.Pointer[[]T]
}

func (s *series[T]) push(value T) {
	if len(s.buffer) == cap(s.buffer) {
		kept := s.buffer[max(0, len(s.buffer)-s.depth+1):]
		s.buffer = append(make([]T, 0, s.depth+s.depth/4+1), kept...)
	}
	s.buffer = append(s.buffer, value)
	last := s.buffer[max(0, len(s.buffer)-s.depth):len(s.buffer):len(s.buffer)]
	s.published.Store(&last)
}

// all returns the values, oldest first. The caller must not modify them.
func (s *series[T]) all() []T {
	if published := s.published.Load(); published != nil {
		return *published
	}
	return nil
}

func (s *series[T]) clear() {
	s.buffer = nil
	s.published.Store(nil)
}
