package rollout

// A ChangedStep is a required step whose command a set changes. The roll-out runs it as it runs a new step, unless the
// set restores an earlier version. A rollback never runs it.
type ChangedStep struct {
	// Name has the form "group:process".
	Name string `json:"name"`
	// HadSucceeded is true if the step had succeeded before the roll-out. A rollback restores that success.
	HadSucceeded bool `json:"had_succeeded,omitempty"`
}

// StepsToRepeat returns the names of the changed steps that the roll-out runs in its present phase.
func (r *Rollout) StepsToRepeat() (names []string) {
	if r.To.Restores != 0 || r.Phase == RollingBack {
		return nil
	}
	for _, step := range r.ChangedSteps {
		names = append(names, step.Name)
	}
	return names
}
