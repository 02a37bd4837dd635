package rules

// WithFallback returns the rules for a transition from former to s, during which programs of both sets may run.
// The rules of s take precedence. Applications and programs that appear only in former keep their former rules,
// and the partition policy is Quorum if either set says so. Either set may be nil.
//
// The fallback affects [Set.Application], [Set.Program], [Set.Explain] and [Set.HasQuorum]. Methods that report
// problems examine only s.
func (s *Set) WithFallback(former *Set) *Set {
	if former == nil {
		return s
	}
	var combined Set
	if s != nil {
		combined = *s
	}
	combined.fallback = former
	return &combined
}

// fallsBackForApplication reports whether s has a fallback set and no rules of its own for the application.
func (s *Set) fallsBackForApplication(name string) bool {
	return s != nil && s.fallback != nil && s.findApplication(name) == nil
}

// fallsBackForProgram reports whether the rules of a process come from the fallback set, because s lacks the
// process or its application.
func (s *Set) fallsBackForProgram(applicationName, processName string) bool {
	if s == nil || s.fallback == nil {
		return false
	}
	own, _ := s.findProgram(applicationName, processName)
	former, _ := s.fallback.findProgram(applicationName, processName)
	return own == nil && former != nil || s.fallsBackForApplication(applicationName)
}

// explainKeptQuorum corrects the partition_policy entry in decisions for a Set that has a fallback. The policy
// in force is Quorum if either the new rules or the fallback rules say so. It can therefore differ from the
// policy of the set that decisions was computed from.
func explainKeptQuorum(decisions []Decision, inForce PartitionPolicy) {
	for i, d := range decisions {
		if d.Rule == "partition_policy" && d.Value != inForce.String() {
			decisions[i] = Decision{Rule: d.Rule, Value: inForce.String(), By: "the former or the new rules"}
		}
	}
}
