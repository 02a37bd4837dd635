package supervisor

import (
	"context"
)

// A roll-out never starts a process that was stopped on request, so a replacement process inherits the stop.

// inheritedStop records whether a process was stopped on request before a roll-out replaces it. The new process
// inherits this state, so that it stays stopped too.
type inheritedStop struct {
	stopped bool // stopped is true if a request has stopped the process.
	// byUser is true if the stop is also persisted across daemon restarts, through restore_state or the job
	// state.
	byUser bool
}

func (s *Supervisor) readInheritedStop(m *proc) inheritedStop {
	info := m.Info()
	desired, isRecorded := s.lookupDesired(m.spec)
	return inheritedStop{stopped: s.isStoppedOnRequest(m, &info), byUser: isRecorded && !desired.Run || isJob(m.spec)}
}

// keepStopped marks a new process as stopped on request, because its predecessor was.
func (s *Supervisor) keepStopped(ctx context.Context, m *proc, stop inheritedStop) {
	m.stopRequested.Store(true)
	if stop.byUser {
		s.recordDesiredRun(ctx, false, m)
	}
	if isJob(m.spec) {
		// The stop ends the schedule. Its error only says that the job is not running.
		_ = m.Stop(ctx, false)
	}
}

// recordStopRequest records a request to stop a process. It is called before the stop, so that a Trial either
// sees the request or starts the process before the stop arrives.
func (m *proc) recordStopRequest(ctx context.Context) {
	if pendingRestart(ctx) != nil {
		return
	}
	m.stopRequested.Store(true)
	if m.Info().Again {
		m.ExpectStart(false)
	}
}

// cancelStart withdraws the announcement that a Trial will start a process.
func (m *proc) cancelStart() {
	m.pendingStart.Store(nil)
	m.ExpectStart(false)
}
