package rollout

import "slices"

// AgreeOnSets reports whether two nodes know the same latest roll-out of each set, and in the same phase.
func AgreeOnSets(a, b []Rollout) bool {
	isUnknownTo := func(other []Rollout) func(Rollout) bool {
		return func(r Rollout) bool {
			at := indexOf(other, r.Subject)
			return r.Subject.Kind() == Set && (at < 0 || other[at].ID != r.ID || other[at].Phase != r.Phase)
		}
	}
	return !slices.ContainsFunc(a, isUnknownTo(b)) && !slices.ContainsFunc(b, isUnknownTo(a))
}
