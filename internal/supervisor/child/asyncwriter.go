package child

import (
	"sync"
	"time"
)

// flushTimeout is how long closing or reopening a log waits for the pending output of an asyncWriter.
const flushTimeout = time.Second

// asyncWriter writes to a log target that may block: a pipe, a terminal or syslog. It runs a goroutine only
// while output is pending. The actor reads no more from the child during that time, so a slow log reader blocks
// the child but never the actor.
type asyncWriter struct {
	// out performs the write. Its calls never overlap.
	out func([]byte)
	// onDrained is called when all pending output has been written.
	onDrained func()

	mu      sync.Mutex
	pending []byte
	// idle is closed when all pending output has been written. It is nil while nothing is pending.
	idle chan struct{}
	// isUnnoticed is true from reserve until the actor's next job. The actor has not seen the writer busy during that
	// time, so a write that ends then does not call onDrained.
	isUnnoticed bool
}

func (s *asyncWriter) write(data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending = append(s.pending, data...)
	if s.idle == nil {
		s.idle = make(chan struct{})
		go s.run()
	}
}

// reserve makes an idle writer busy until writeReserved returns.
func (s *asyncWriter) reserve() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.idle = make(chan struct{})
	s.isUnnoticed = true
}

// writeReserved writes data, and the output that was added since reserve, on the calling goroutine.
func (s *asyncWriter) writeReserved(data []byte) {
	s.out(data)
	s.run()
}

// requestOnDrained makes the writer call onDrained when the reserved write ends, unless that write has already ended.
func (s *asyncWriter) requestOnDrained() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isUnnoticed = false
}

func (s *asyncWriter) isBusy() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.idle != nil
}

func (s *asyncWriter) run() {
	var data []byte
	for {
		s.mu.Lock()
		data, s.pending = s.pending, data[:0]
		if len(data) == 0 {
			close(s.idle)
			s.idle = nil
			s.pending = nil
			isUnnoticed := s.isUnnoticed
			s.mu.Unlock()
			if !isUnnoticed {
				s.onDrained()
			}
			return
		}
		s.mu.Unlock()
		s.out(data)
	}
}

// flush waits up to flushTimeout until all pending output has been written.
func (s *asyncWriter) flush() {
	s.mu.Lock()
	idle := s.idle
	s.mu.Unlock()
	if idle == nil {
		return
	}
	select {
	case <-idle:
	case <-time.After(flushTimeout):
	}
}
