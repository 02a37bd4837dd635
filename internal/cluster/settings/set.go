package settings

import (
	"maps"
	"reflect"
	"slices"
)

// Set holds the latest record of each key. A Set is immutable, so goroutines may share it. The zero value is empty.
type Set struct {
	byApplication map[string]map[Key]Record
	clock         int64
}

// NewSet returns a Set with the given records.
func NewSet(records []Record) Set {
	s, _ := Set{}.Merge(records)
	return s
}

// Clock returns the highest clock of all records.
func (s Set) Clock() int64 { return s.clock }

// Get returns the record of a key. It returns the zero Record and false if the setting is absent or removed.
func (s Set) Get(key Key) (Record, bool) {
	r, ok := s.byApplication[key.Application][key]
	if !ok || r.IsRemoved {
		return Record{}, false
	}
	return r, true
}

// List returns an application's settings of one kind, sorted by name. It omits removed settings.
func (s Set) List(application string, kind Kind) []Record {
	var list []Record
	for _, r := range s.byApplication[application] {
		if r.Kind == kind && !r.IsRemoved {
			list = append(list, r)
		}
	}
	return sortByKey(list)
}

// All returns all records, including removals, sorted by key.
func (s Set) All() []Record { return s.MissingIn(Set{}) }

// MissingIn returns the records of s that another Set does not cover, sorted by key.
func (s Set) MissingIn(other Set) []Record {
	var list []Record
	for _, records := range s.byApplication {
		for _, r := range records {
			if !other.Covers(r) {
				list = append(list, r)
			}
		}
	}
	return sortByKey(list)
}

// Covers reports whether the Set has the record r, or a later record that replaces r.
func (s Set) Covers(r Record) bool {
	records := s.byApplication[r.Application]
	reset := records[Key{Application: r.Application, Kind: Reset}]
	return !r.IsLaterThan(records[r.Key]) || reset.IsLaterThan(r)
}

// CoversApplication reports whether the Set covers every record that another Set has for an application, apart from
// the records of the ignored kinds.
func (s Set) CoversApplication(other Set, application string, ignored ...Kind) bool {
	for _, r := range other.byApplication[application] {
		if !s.Covers(r) && !slices.Contains(ignored, r.Kind) {
			return false
		}
	}
	return true
}

// HasSameRecords reports whether two Sets have the same records for an application. That takes constant time if one Set
// derives from the other without a change to the application, because they then share one map.
func (s Set) HasSameRecords(other Set, application string) bool {
	return reflect.DeepEqual(s.byApplication[application], other.byApplication[application])
}

// Merge returns a Set that also covers the given records, and the names of the applications that have changed.
func (s Set) Merge(records []Record) (merged Set, changed []string) {
	isCopied := map[string]bool{}
	for _, r := range records {
		if s.Covers(r) {
			continue
		}
		if len(changed) == 0 {
			s.byApplication = writableCopy(s.byApplication)
		}
		if !isCopied[r.Application] {
			isCopied[r.Application] = true
			changed = append(changed, r.Application)
			s.byApplication[r.Application] = writableCopy(s.byApplication[r.Application])
		}
		own := s.byApplication[r.Application]
		if r.Kind == Reset {
			maps.DeleteFunc(own, func(_ Key, old Record) bool { return r.IsLaterThan(old) })
		}
		own[r.Key] = r
		s.clock = max(s.clock, r.Clock)
	}
	return s, changed
}

// writableCopy is like maps.Clone, but never returns nil.
func writableCopy[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

func sortByKey(list []Record) []Record {
	slices.SortFunc(list, func(a, b Record) int { return a.Key.compare(b.Key) })
	return list
}
