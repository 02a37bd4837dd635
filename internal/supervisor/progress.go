package supervisor

// HasAutostarted reports whether Start has attempted all its starts. Until then, a STOPPED process may be about to start.
func (s *Supervisor) HasAutostarted() bool { return s.hasAutostarted.Load() }

// NextChange returns a channel that is closed at the next event, such as a change of the state or the health of a
// process. Call it before reading the processes, so that no change is missed.
func (s *Supervisor) NextChange() <-chan struct{} {
	for {
		if c := s.nextChange.Load(); c != nil {
			return *c
		}
		s.nextChange.CompareAndSwap(nil, new(make(chan struct{})))
	}
}

func (s *Supervisor) announceChange() {
	if c := s.nextChange.Swap(nil); c != nil {
		close(*c)
	}
}
