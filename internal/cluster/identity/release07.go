package identity

// This file has what only release 0.7 needs. The next release deletes it.

// release07Summary is the part of an AppSummary without which release 0.7 publishes its whole summary after each
// deploy.
type release07Summary struct {
	KnowsChanges bool `json:"knows_changes,omitempty"`
}

// ForRelease07 returns the summary as a node must publish it for its peers of release 0.7.
func (s AppSummary) ForRelease07() AppSummary {
	s.KnowsChanges = true
	return s
}
