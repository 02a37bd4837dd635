package rules

// WithFallback returns the rules for the time in which s replaces former, while programs of both may run. The rules of
// s win. Applications and programs that only former names keep their former rules, and the partition policy is Quorum
// if either set says so. Either set may be nil.
//
// The fallback counts for [Set.Application], [Set.Program], [Set.Explain] and [Set.HasQuorum]. Methods that look for
// mistakes examine s alone.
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

// fallsBackForApplication reports whether only the fallback names an application.
func (s *Set) fallsBackForApplication(name string) bool {
	return s != nil && s.fallback != nil && s.findApplication(name) == nil
}

// fallsBackForProgram reports whether only the fallback names a process or its application.
func (s *Set) fallsBackForProgram(applicationName, processName string) bool {
	if s == nil || s.fallback == nil {
		return false
	}
	own, _ := s.findProgram(applicationName, processName)
	former, _ := s.fallback.findProgram(applicationName, processName)
	return own == nil && former != nil || s.fallsBackForApplication(applicationName)
}

// explainKeptQuorum corrects the partition policy in an explanation if the other one of the two sets has decided it.
func explainKeptQuorum(decisions []Decision, inForce PartitionPolicy) {
	for i, d := range decisions {
		if d.Rule == "partition_policy" && d.Value != inForce.String() {
			decisions[i] = Decision{Rule: d.Rule, Value: inForce.String(), By: "the former or the new rules"}
		}
	}
}
