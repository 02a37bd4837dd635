package settings

import "slices"

// Displaced holds records that went out of use when a node moved into another cluster.
type Displaced struct {
	// Clock is the highest clock of that cluster's records at the time. Only later removals apply to Records.
	Clock   int64    `json:"clock"`
	Records []Record `json:"records"`
}

// Remaining returns the records that no user has removed since, with an undeploy or by removing a secret.
func (d Displaced) Remaining(current Set) []Record {
	return slices.DeleteFunc(slices.Clone(d.Records), func(r Record) bool {
		records := current.byApplication[r.Application]
		latest, reset := records[r.Key], records[Key{Application: r.Application, Kind: Reset}]
		return reset.Clock > d.Clock || r.Kind == Secret && latest.IsRemoved && latest.Clock > d.Clock
	})
}

// Displaces reports whether r is a count, a stop or a secret whose value the Set does not have.
func (s Set) Displaces(r Record) bool {
	if r.Application == Certificates { // No user has stored it, and the record that wins is as good.
		return false
	}
	if r.IsRemoved || r.Kind != Count && r.Kind != Secret && (r.Kind != Run || r.Value != Stopped) {
		return false
	}
	used, ok := s.Get(r.Key)
	return !ok || used.Value != r.Value || used.Secret != r.Secret
}

// Overrides reports whether the Set has a later record that replaces r.
func (s Set) Overrides(r Record) bool {
	return s.Covers(r) && s.byApplication[r.Application][r.Key].Stamp() != r.Stamp()
}

// Mentions reports whether an application has a record of one of the kinds. A removal counts too.
func (s Set) Mentions(application string, kinds ...Kind) bool {
	for key := range s.byApplication[application] {
		if slices.Contains(kinds, key.Kind) {
			return true
		}
	}
	return false
}

// HasCommands reports whether a user has changed any setting of an application.
func (s Set) HasCommands(application string) bool {
	return s.Mentions(application, Count, Run, Secret, Reset)
}
