package settings

import (
	"cmp"
	"slices"
	"strconv"
)

// An app may be undeployed on one side of a partition, and deployed later on the other. The deploy wins, so the app
// keeps running, and the Reset of the undeploy must not take its secrets, counts and stops.

// MarkDeployed returns the Deployed record for a command that has put a version of an app in use. It returns false if
// the app has never had settings, or the command is recorded already.
func (s Set) MarkDeployed(app string, clock int64) (Record, bool) {
	records := s.byApplication[app]
	key := Key{Application: app, Kind: Deployed}
	reset := records[Key{Application: app, Kind: Reset}]
	isNeeded := len(records) > 0 && clock > max(records[key].Clock, reset.Clock)
	return Record{Key: key, Value: strconv.FormatInt(reset.Clock, 10)}, isNeeded
}

// overrules reports whether the app was deployed later than a Reset, and without knowledge of it. completed is the
// timestamp of a deploy that the local node has taken part in, whose record may still be missing.
func (s Set) overrules(reset Record, completed int64) bool {
	deployed := s.byApplication[reset.Application][Key{Application: reset.Application, Kind: Deployed}]
	if completed > reset.Clock && completed >= deployed.Clock {
		return true
	}
	knownReset, err := strconv.ParseInt(deployed.Value, 10, 64)
	return err == nil && knownReset < reset.Clock && deployed.IsLaterThan(reset)
}

// Rescue returns copies of the records that must survive the Resets in received. If a later deploy overrules a Reset,
// Rescue copies all records that the Reset would delete. Otherwise it copies only the removals of secrets; see
// KeepRemovals. The copies have clocks just above the clock of the Reset, and keep their order. completed is the field
// Completed of the node's identity.AppSummary.
func (s Set) Rescue(received []Record, completed map[string]int64) (rescued []Record) {
	for _, reset := range received {
		if reset.Kind != Reset || s.Covers(reset) {
			continue
		}
		merged, _ := s.Merge(received)
		// The other side may have deployed the app anew, and even later.
		if !s.overrules(reset, completed[reset.Application]) || !merged.overrules(reset, completed[reset.Application]) {
			rescued = append(rescued, slices.DeleteFunc(s.KeepRemovals(reset), merged.Covers)...)
			continue
		}
		for i, r := range s.deletedBy(reset) {
			if r.Kind == Secret {
				r = copySecretAbove(r, reset)
			} else {
				r.Clock = reset.Clock + 1 + int64(i)
			}
			rescued = append(rescued, r)
		}
	}
	return rescued
}

// deletedBy returns the records that a Reset would delete, oldest first.
func (s Set) deletedBy(reset Record) []Record {
	deleted := slices.DeleteFunc(s.All(), func(r Record) bool {
		return r.Application != reset.Application || r.Kind == Reset || !reset.IsLaterThan(r)
	})
	slices.SortStableFunc(deleted, func(a, b Record) int { return cmp.Compare(a.Clock, b.Clock) })
	return deleted
}

// MustPostpone reports whether r is part of an undeploy that a running deploy with the timestamp pending may still
// overrule.
func (s Set) MustPostpone(r Record, pending int64) bool {
	if !r.IsOfUndeploy() || r.Clock >= pending {
		return false
	}
	for _, old := range s.byApplication[r.Application] {
		if !old.IsOfUndeploy() && r.IsLaterThan(old) {
			return true
		}
	}
	return false
}
