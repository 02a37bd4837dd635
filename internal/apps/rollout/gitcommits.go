package rollout

// WithCommitFrom returns v with the Git commit that another copy of the same version has, unless v has one. A
// copy that an older release has stored may lack the commit.
func (v Version) WithCommitFrom(others ...Version) Version {
	for _, other := range others {
		if v.Commit.IsZero() && v.Is(other) {
			v.Commit = other.Commit
		}
	}
	return v
}

// restoreGitCommits fills in missing Git commits in r.To and r.From from the same versions in other or retained.
func (r *Rollout) restoreGitCommits(other *Rollout, retained []Version) (hasChanged bool) {
	for _, v := range []*Version{&r.To, &r.From} {
		restored := v.WithCommitFrom(other.To, other.From).WithCommitFrom(retained...)
		hasChanged = hasChanged || restored.Commit != v.Commit
		*v = restored
	}
	return hasChanged
}
