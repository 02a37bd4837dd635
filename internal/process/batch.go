package process

// BatchTerms says under which conditions a node wants to stop replicas that serve. With the zero value, broken replicas
// never use up the whole budget of unavailable replicas, because the replacements may repair them.
type BatchTerms struct {
	// IsAfterFailure is true if an earlier replacement has failed. Only a forced roll-out then stops serving replicas.
	IsAfterFailure bool
	// IsUnattended is true if no command watches the result. Broken replicas can then use up the budget, because they
	// are the only sign that the same change has failed on another node.
	IsUnattended bool
}
