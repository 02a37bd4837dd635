package notify

import (
	"maps"
	"slices"
	"time"
)

// maxClosed is how many closed incidents a ledger keeps. They stop a node that was absent from closing them again.
const maxClosed = 200

// A ledger records the notifications that were sent to one receiver, keyed by incident. Every node with that receiver
// stores a copy.
type ledger map[string]entry

// An entry is the state of one incident in a ledger.
type entry struct {
	// Changed is the time of the last message. It grows with each message even if a clock is wrong.
	Changed time.Time `json:"changed"`
	IsOpen  bool      `json:"open"`
	// Stages lists the stages that have been sent; see [stageID].
	Stages []string `json:"stages,omitempty"`
	// Witnesses lists the nodes whose findings must be known before the incident can close.
	Witnesses []string `json:"witnesses,omitempty"`
	// Sender is the node that sent the last message.
	Sender string `json:"sender,omitempty"`

	// Name, Check and Title describe the incident in its closing message. Without a title, it closes silently.
	Name  string `json:"name,omitempty"`
	Check string `json:"check,omitempty"`
	Title string `json:"title,omitempty"`
	// HasHeadline is as in sighting.
	HasHeadline bool `json:"has_headline,omitempty"`
}

// covers reports whether the receiver already knows what a sighting shows.
func (l ledger) covers(s *sighting) bool {
	e := l[s.key]
	return e.IsOpen && (s.stage == "" || slices.Contains(e.Stages, s.stage) || s.isImpliedBy(e.Stages))
}

// set replaces an entry, so that it wins against all copies of the previous one.
func (l ledger) set(key string, e entry, now time.Time) {
	e.Changed = now.Round(0)
	if before := l[key].Changed; !e.Changed.After(before) {
		e.Changed = before.Add(time.Millisecond)
	}
	l[key] = e
}

// merge adopts the newer entries of another node's ledger, and returns their keys.
func (l ledger) merge(other ledger) (adopted []string) {
	for key, e := range other {
		if e.Changed.After(l[key].Changed) {
			l[key] = e
			adopted = append(adopted, key)
		}
	}
	l.prune()
	return adopted
}

// prune forgets all but the newest maxClosed closed incidents.
func (l ledger) prune() {
	closed := slices.DeleteFunc(slices.Sorted(maps.Keys(l)), func(key string) bool { return l[key].IsOpen })
	slices.SortStableFunc(closed, func(a, b string) int { return l[b].Changed.Compare(l[a].Changed) })
	for _, key := range closed[min(len(closed), maxClosed):] {
		delete(l, key)
	}
}

func (l ledger) equal(other ledger) bool {
	return maps.EqualFunc(l, other, func(a, b entry) bool { return a.Changed.Equal(b.Changed) })
}
