package process

import (
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// stopDelay returns how long a replica keeps serving after it has left its services by entering STOPPING. Load
// balancers need that time to send new requests to the other replicas.
func (s *Spec) stopDelay() time.Duration {
	if s.Replica == nil || len(s.Services) == 0 {
		return 0
	}
	return time.Second
}

// planStopDelay sets the end of the stop delay when a stop begins. There is no delay for a replica that does not
// serve clients, or that must end before its lease does.
func (s *step) planStopDelay() {
	s.m.RetryAt = time.Time{}
	isServing := s.m.State == Running && s.unhealthy() == Unhealthy{} && s.cause.Kind != caller.ReasonNotAlive
	if delay := s.spec.stopDelay(); delay > 0 && isServing && s.cause.Kind != caller.ReasonNoLease {
		s.m.RetryAt = s.now.Add(delay)
	}
}

// awaitClients waits for open requests and the rest of the stop delay, and then continues the stop with pre_stop.
func (s *step) awaitClients() {
	s.limitDrain()
	isDelayed := s.spec.stopDelay() > 0 && s.m.RetryAt.After(s.now)
	if !isDelayed && !s.mayHaveRequests() {
		s.preStop()
		return
	}
	s.m.Phase = AwaitClients
	s.enterStopping()
}

// handleLeaseWhileStopping ends the stop delay, and the waits for requests and dependents, of a process that loses its
// lease.
func handleLeaseWhileStopping(s *step, ev Event) error {
	response, _ := ev.(LeaseChecked)
	if response.Missing == "" && response.Refusal == "" {
		return nil
	}
	s.m.RetryAt = time.Time{}
	s.endDrain()
	return handleDependentsStopped(s, ev)
}
