package supervisor

import (
	"context"
)

// A roll-out never starts a process that a request has stopped, so the stop has to pass to its successor.

// keptStop describes the stop of a process that is about to be replaced.
type keptStop struct {
	stopped bool // a request has stopped the process
	byUser  bool // the stop also holds after a restart of the daemon, as far as restore_state or a schedule keeps it
}

func (s *Supervisor) readKeptStop(m *managed) keptStop {
	info := m.Info()
	wish, asked := s.asked(m.spec)
	return keptStop{stopped: s.isStoppedOnRequest(m, &info), byUser: asked && !wish.Run || isJob(m.spec)}
}

// keepStopped gives a new process the stop of its predecessor.
func (s *Supervisor) keepStopped(ctx context.Context, m *managed, stop keptStop) {
	m.stopRequested.Store(true)
	if stop.byUser {
		s.wishRun(ctx, false, m)
	}
	if isJob(m.spec) {
		_ = m.Stop(ctx, false) // This ends the schedule. The error says that the job does not run.
	}
}

// noteStop records a request to stop a process. It comes before the stop, so that a Trial either sees the request or
// starts the process before the stop arrives.
func (m *managed) noteStop(ctx context.Context) {
	if restartOf(ctx) != nil {
		return
	}
	m.stopRequested.Store(true)
	if m.Info().Again {
		m.ExpectStart(false)
	}
}

// cancelStart withdraws the announcement that a Trial will start a process.
func (m *managed) cancelStart() {
	m.due.Store(nil)
	m.ExpectStart(false)
}
