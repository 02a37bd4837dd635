package process

import "time"

// provenAfter is how long one run of a process must last to prove the version that a roll-out has brought. Later
// failures are not put down to that roll-out.
const provenAfter = time.Hour

// Rollout is the release or set that has started a process, as long as no run has proven it. The zero value is none.
type Rollout struct {
	Name     string `json:"name,omitempty"`     // see caller.Caller.Rollout
	Rollback string `json:"rollback,omitempty"` // see caller.Caller.Rollback
}

// noteRollout remembers the roll-out that causes a start. A restart keeps the last roll-out. A requested start after
// a longer pause does not, because other versions may have come while the process was down.
func (s *step) noteRollout() {
	switch by := s.cause.By; {
	case by.Rollout != "":
		s.m.Rollout = Rollout{Name: by.Rollout, Rollback: by.Rollback}
	case s.cause != (Cause{}) && s.now.Sub(s.m.Stop) > time.Minute:
		s.m.Rollout = Rollout{}
	}
}

// forgetProvenRollout drops the roll-out at the end of a run that was long enough, or that a job has completed.
func (s *step) forgetProvenRollout() {
	if s.now.Sub(s.m.Start) >= provenAfter || s.plan != nil && s.m.Expected {
		s.m.Rollout = Rollout{}
	}
}
