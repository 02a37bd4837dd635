package rollout

import (
	"cmp"
	"fmt"
	"slices"
)

// maxAncestors and maxDisplaced limit the lists in a Rollout. The entries with the lowest numbers are dropped first.
const maxAncestors, maxDisplaced = 32, 10

// VersionRef identifies a version by its number and the beginning of its hash.
type VersionRef struct {
	Number int    `json:"number"`
	Sum    string `json:"sum,omitempty"`
}

func (v Version) ref() VersionRef {
	const digits = 12
	return VersionRef{Number: v.Number, Sum: v.Sum[:min(len(v.Sum), digits)]}
}

func (v VersionRef) compare(o VersionRef) int {
	return cmp.Or(cmp.Compare(v.Number, o.Number), cmp.Compare(v.Sum, o.Sum))
}

// Ancestry lists the versions that were complete or cancelled before a roll-out. It distinguishes them from a version
// that was deployed on the other side of a partition.
type Ancestry struct {
	// Versions has all such versions whose number is greater than Floor, sorted by number.
	Versions []VersionRef `json:"versions,omitempty"`
	Floor    int          `json:"floor,omitempty"`
	// RemovedAt is the timestamp of the last undeploy, or 0.
	RemovedAt int64 `json:"removed_at,omitempty"`
}

// with returns the ancestry with one more version.
func (a Ancestry) with(v Version) Ancestry {
	at, isListed := slices.BinarySearchFunc(a.Versions, v.ref(), VersionRef.compare)
	if isListed || v.Number == 0 {
		return a
	}
	a.Versions = slices.Insert(slices.Clone(a.Versions), at, v.ref())
	if len(a.Versions) > maxAncestors {
		a.Floor = max(a.Floor, a.Versions[0].Number)
		a.Versions = a.Versions[1:]
	}
	return a
}

// ancestry returns what is known about the predecessors of the complete version.
func (r *Rollout) ancestry() Ancestry {
	a := r.Ancestry
	if r.Clock == 0 { // An older release has stored the roll-out without its ancestry.
		a = Ancestry{Floor: r.MaxNumber}.with(r.From)
	}
	if r.hasRemovedApp() {
		a.RemovedAt = r.Clock
	}
	if r.IsCancelled() && !r.ReusesVersion { // A user has rejected the version, even if another side has completed it.
		a = a.with(r.To)
	}
	return a
}

func (r *Rollout) hasRemovedApp() bool { return r.IsRemoval() && r.Phase >= Committing }

// descendsFrom reports whether v is the complete version or is listed in its ancestry.
func (r *Rollout) descendsFrom(v Version) bool {
	return v.Is(r.Complete()) || slices.Contains(r.ancestry().Versions, v.ref())
}

// usesNumberOf reports whether the number of v stands for other content in this roll-out or its ancestry.
func (r *Rollout) usesNumberOf(v Version) bool {
	clashes := func(other VersionRef) bool { return other.Number == v.Number && other != v.ref() }
	return clashes(r.To.ref()) || slices.ContainsFunc(r.ancestry().Versions, clashes)
}

// Displaced describes a version that was complete on one side of a partition, and has lost against a command on the
// other side. The nodes that had the version keep its content.
type Displaced struct {
	// Original is the version as it was deployed. The other side may have used its number too.
	Original Version `json:"original"`
	// Number is the distinct number under which users see the version and can roll back to it.
	Number int `json:"number"`
	// Winner is the version that has won, and Clock is the timestamp of the command that asked for it.
	Winner VersionRef `json:"winner"`
	Clock  int64      `json:"clock,omitempty"`
}

// Version returns the displaced version with its new number.
func (d Displaced) Version() Version {
	v := d.Original
	v.Number = d.Number
	return v
}

// Describe explains to users what has happened to the version.
func (d Displaced) Describe(subject Subject) string {
	title := subject.Title(d.Original)
	if d.Original.File != "" {
		title += " (" + d.Original.File + ")"
	}
	return fmt.Sprintf("%s was rolled out while the cluster was split, "+
		"and a command on the other side of the split took precedence; "+
		"it is kept as %s %d", title, subject.Noun(), d.Number)
}

// HasDisplaced reports whether v is a displaced version under its original number.
func (r *Rollout) HasDisplaced(v Version) bool {
	return slices.ContainsFunc(r.Displaced, func(d Displaced) bool { return d.Original.Is(v) })
}

// NewlyDisplaced returns the versions that were displaced since a user last chose a version.
func (r *Rollout) NewlyDisplaced() []Displaced {
	return slices.DeleteFunc(slices.Clone(r.Displaced), func(d Displaced) bool {
		return d.Winner != r.Complete().ref() || d.Clock < r.commandClock()
	})
}

// findDisplaced returns an entry without a number for each of the versions that was complete only on another side.
func (r *Rollout) findDisplaced(versions []Version) (found []Displaced) {
	for _, v := range versions {
		if v.Number > 0 && !r.descendsFrom(v) && (v.Number > r.ancestry().Floor || r.usesNumberOf(v)) {
			found = append(found, Displaced{Original: v, Winner: r.Complete().ref(), Clock: r.commandClock()})
		}
	}
	return found
}

// mergeDisplaced adds entries to r.Displaced, drops the obsolete ones, and gives each a distinct number. Nodes that have
// numbered a version independently agree on the greater number.
func (r *Rollout) mergeDisplaced(others []Displaced) {
	removedAt := r.Ancestry.RemovedAt
	all := slices.DeleteFunc(slices.Concat(r.Displaced, others), func(d Displaced) bool {
		return r.hasRemovedApp() || d.Clock < removedAt || r.descendsFrom(d.Original)
	})
	slices.SortFunc(all, func(a, b Displaced) int {
		return cmp.Or(a.Original.ref().compare(b.Original.ref()), cmp.Compare(b.Number, a.Number),
			cmp.Compare(b.Clock, a.Clock), b.Winner.compare(a.Winner),
			cmp.Compare(b.Original.Commit.Hash, a.Original.Commit.Hash))
	})
	all = slices.CompactFunc(all, func(a, b Displaced) bool { return a.Original.Is(b.Original) })
	isTaken := map[int]bool{0: true}
	for i, d := range all {
		if isTaken[d.Number] || r.usesNumberOf(d.Version()) {
			r.MaxNumber++
			all[i].Number = r.MaxNumber
		}
		isTaken[all[i].Number] = true
	}
	slices.SortFunc(all, func(a, b Displaced) int { return cmp.Compare(a.Number, b.Number) })
	r.Displaced = all[max(0, len(all)-maxDisplaced):]
}
