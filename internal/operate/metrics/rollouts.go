package metrics

import "github.com/supvisors/supvisors/internal/apps/rollout"

// rolloutStates are the values of the label "state". Each always has a series, so that alerts see 0 rather than
// a gap.
var rolloutStates = []string{
	rollout.Changing.State(), rollout.Done.State(), rollout.Degraded, rollout.RolledBack.State(),
	rollout.RollbackFailed.State(),
}

func (s sink) rollouts(versions []rollout.LocalVersion) {
	for _, v := range versions {
		kind, name := v.Subject.Kind(), v.Subject.Name()
		for _, state := range rolloutStates {
			s.flag(rolloutState, v.State == state, kind, name, state)
		}
		if v.Participates {
			s.put(rolloutVersion, float64(v.Number), kind, name)
			s.flag(rolloutBehind, v.Behind, kind, name)
		}
	}
}
