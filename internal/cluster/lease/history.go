package lease

import (
	"cmp"
	"maps"
)

// A new group starts with an empty ledger, so every node keeps the histories of the processes on its disk. Histories
// merge in any order with the same result. A node proposes whatever it knows beyond the ledger, and does so with its
// report at the latest, so a new group has the knowledge of a majority before it grants a lease.
//
// Histories only influence what a node proposes, never how an entry is applied: earlier releases ignore them.

// History is what the cluster remembers of a process beyond its current lease.
type History struct {
	Owner    Tenure        `json:"owner,omitzero"`    // the latest owner, whose lease may have ended
	Previous Tenure        `json:"previous,omitzero"` // the owner before Owner
	LastRun  FinishedRun   `json:"last_run,omitzero"`
	Schedule ScheduleState `json:"schedule,omitzero"`
}

// Tenure identifies one lease. Its zero value stands for no lease.
type Tenure struct {
	Node  string `json:"node,omitempty"` // empty if only the token is known
	Token int64  `json:"token"`
}

// FinishedRun is a scheduled run of a job whose owner has given the lease back.
type FinishedRun struct {
	Due   int64 `json:"due"`   // the scheduled time, in seconds since the Epoch
	Token int64 `json:"token"` // orders the runs even if a clock was wrong
}

// ScheduleState records the latest request of a user to stop or resume a job.
type ScheduleState struct {
	Stopped bool   `json:"stopped,omitempty"`
	Clock   int64  `json:"clock"` // microseconds since the Epoch, but more than any value that the writer has seen
	Node    string `json:"node"`  // the writer
}

// Histories holds the histories by process name. A value of this type is never modified.
type Histories map[string]History

// maxClockError is how many seconds a finished run may lie in the future. A later run stems from a wrong clock, and
// must not block its job until that time.
const maxClockError = 24 * 60 * 60

// LastDue returns the scheduled time of the last finished run, or 0. Both times are in seconds since the Epoch.
func (h History) LastDue(now int64) int64 {
	if h.LastRun.Due > now+maxClockError {
		return 0
	}
	return h.LastRun.Due
}

// Predecessor returns the lease that came before the one with the given token. The token 0 stands for a future lease.
func (h History) Predecessor(token int64) Tenure {
	if token == h.Owner.Token {
		return h.Previous
	}
	return h.Owner
}

// Supersedes reports whether s is a later request than other.
func (s ScheduleState) Supersedes(other ScheduleState) bool {
	return cmp.Or(cmp.Compare(s.Clock, other.Clock), cmp.Compare(s.Node, other.Node)) > 0
}

func (h History) merge(other History) History {
	h.addTenure(other.Owner)
	h.addTenure(other.Previous)
	if cmp.Or(cmp.Compare(other.LastRun.Token, h.LastRun.Token), cmp.Compare(other.LastRun.Due, h.LastRun.Due)) > 0 {
		h.LastRun = other.LastRun
	}
	if other.Schedule.Supersedes(h.Schedule) {
		h.Schedule = other.Schedule
	}
	return h
}

// addTenure keeps the two leases with the greatest tokens.
func (h *History) addTenure(t Tenure) {
	switch {
	case t.Token > h.Owner.Token:
		h.Owner, h.Previous = t, h.Owner
	case t.Token == h.Owner.Token:
		h.Owner.Node = max(h.Owner.Node, t.Node)
	case t.Token > h.Previous.Token:
		h.Previous = t
	case t.Token == h.Previous.Token:
		h.Previous.Node = max(h.Previous.Node, t.Node)
	}
}

// beyond returns the histories of hs that add something to base, each merged with its counterpart there.
func (hs Histories) beyond(base Histories) Histories {
	var news Histories
	for name, h := range hs {
		merged := base[name].merge(h)
		if merged == base[name] {
			continue
		}
		if news == nil {
			news = Histories{}
		}
		news[name] = merged
	}
	return news
}

// Merge returns the union of hs and other, and whether that differs from hs.
func (hs Histories) Merge(other Histories) (Histories, bool) {
	news := other.beyond(hs)
	if news == nil {
		return hs, false
	}
	union := make(Histories, len(hs)+len(news))
	maps.Copy(union, hs)
	maps.Copy(union, news)
	return union, true
}

// history returns what a record says about the history of its process.
func (r Record) history() History {
	h := History{Owner: Tenure{Node: r.Node, Token: r.Token}}
	if r.Node == "" && r.Due != 0 && !r.Interrupted {
		h.LastRun = FinishedRun{Due: r.Due, Token: r.Token}
	}
	return h
}

// AddHistories merges histories into those of this node, and passes on what the other nodes do not know yet.
func (c *Core) AddHistories(hs Histories) {
	union, changed := c.histories.Merge(hs)
	c.histories = union
	c.urgent = c.urgent || changed
}

// Interrupt marks the run of a job under the lease with this token as unfinished, so that a node may repeat it.
// Release must follow.
func (c *Core) Interrupt(name string, token int64) { c.interrupted[name] = token }

// learnHistories updates the histories of the ledger and of this node from news and from the named records.
func (c *Core) learnHistories(news Histories, names []string) {
	g := c.group
	derived := make(Histories, len(names))
	for _, name := range names {
		derived[name] = g.Records[name].history()
	}
	g.Histories, _ = g.Histories.Merge(news)
	g.Histories, _ = g.Histories.Merge(derived)
	c.histories, _ = c.histories.Merge(g.Histories)
}

// proposeHistories proposes what this node knows beyond the ledger. The request names no boot, so it does not count as
// a sign of life of an owner.
func (c *Core) proposeHistories() {
	if news := c.histories.beyond(c.group.Histories); news != nil {
		c.group.propose(request{Node: c.cfg.Self, Histories: news})
	}
}

// mayRun reports whether the history of a process allows its run for a scheduled time, which is 0 for any other start.
func (c *Core) mayRun(name string, due int64) bool {
	h := c.histories[name]
	return due == 0 || !h.Schedule.Stopped && due > h.LastDue(c.now.Unix)
}

// HasFinished reports whether the record shows that the run for a scheduled time is over.
func (r Record) HasFinished(due int64) bool {
	return r.Node == "" && due != 0 && (due < r.Due || due == r.Due && !r.Interrupted)
}

// names returns the processes that the steps of a request concern.
func (q *request) names() []string {
	names := make([]string, len(q.Steps))
	for i, s := range q.Steps {
		names[i] = s.Name
	}
	return names
}
