package process

import (
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// This file makes the stop of a replica with a domain wait for the requests that the ingress has sent to it.

// RequestsEnded reports that a STOPPING replica has no open requests, gets no new ones, and has lost its streams.
type RequestsEnded struct{}

func (RequestsEnded) kind() kind { return onSetting }

// AwaitsRequests reports whether the stop waits for RequestsEnded. The owner of the machine drains the replica as long
// as that is true.
func (m *Machine) AwaitsRequests() bool {
	isBeforePreStop := m.m.Phase == AwaitDependents || m.m.Phase == AwaitClients
	return m.m.State == Stopping && isBeforePreStop && m.mayHaveRequests()
}

func (m *Machine) mayHaveRequests() bool { return m.spec.HasDomain() && !m.m.IsDrained }

// planDrain decides at the beginning of a stop whether it waits for requests. A replica that only fails its ready_check
// is drained too, because it serves while no other replica is healthy.
func (s *step) planDrain() {
	isDead := s.cause.Kind == caller.ReasonNotAlive || s.Lacks(AliveCheck) && !s.spec.keepsReadyCheck()
	s.m.IsDrained = s.spec.HasDomain() && (s.m.State != Running || isDead || s.cause.Kind == caller.ReasonNoLease)
	s.m.DrainUntil = time.Time{}
	s.limitDrain()
}

// limitDrain sets the deadline of the wait for requests if it has none, and ends the wait at that deadline.
func (s *step) limitDrain() {
	switch {
	case !s.mayHaveRequests():
	case s.m.DrainUntil.IsZero():
		s.m.DrainUntil = s.now.Add(s.spec.RequestTimeout)
	case s.isDue(s.m.DrainUntil):
		s.log(slog.LevelWarn, "stopping %s although its requests have not ended within %g s (request_timeout)",
			s.spec.Name, s.spec.RequestTimeout.Seconds())
		s.m.IsDrained = true
	}
}

// endDrain ends the wait for requests, and continues the stop unless it waits for something else.
func (s *step) endDrain() {
	if s.AwaitsRequests() {
		s.m.IsDrained = true
	}
	if s.m.Phase == AwaitClients {
		s.awaitClients()
	}
}

// handleNotAliveWhileStopping ends the wait for the requests of a replica that cannot answer them any more.
func handleNotAliveWhileStopping(s *step, ev Event) error {
	if s.AwaitsRequests() {
		s.log(slog.LevelWarn, "%s is not alive, so its stop does not wait for requests: %s", s.spec.Name, ev.(NotAlive).Why)
		s.endDrain()
	}
	return nil
}
