package process

import "time"

// provenAfter is how long a process must run before its newly deployed version counts as stable. Later failures
// are not attributed to the deployment.
const provenAfter = time.Hour

// Rollout identifies the deployment that started a process, until the new version has proven stable. The zero
// value means no deployment.
type Rollout struct {
	// Name describes the deployment, as in caller.Caller.Rollout.
	Name string `json:"name,omitempty"`
	// Rollback holds the supervisorctl arguments that undo the deployment.
	Rollback string `json:"rollback,omitempty"`
}

// recordRollout updates the record of which deployment the process is running. If a deployment caused the
// current start, that deployment is recorded. An ordinary restart leaves the record unchanged. A requested
// start after more than a minute of downtime clears the record, because another version may have been installed
// while the process was down.
func (s *step) recordRollout() {
	switch by := s.cause.By; {
	case by.Rollout != "":
		s.m.Rollout = Rollout{Name: by.Rollout, Rollback: by.Rollback}
	case s.cause != (Cause{}) && s.now.Sub(s.m.Stop) > time.Minute:
		s.m.Rollout = Rollout{}
	}
}

// forgetProvenRollout clears the recorded deployment after a run that lasted at least provenAfter, or after a
// successful run of a scheduled job.
func (s *step) forgetProvenRollout() {
	if s.now.Sub(s.m.Start) >= provenAfter || s.plan != nil && s.m.Expected {
		s.m.Rollout = Rollout{}
	}
}
