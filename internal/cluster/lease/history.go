package lease

import (
	"cmp"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
)

// The ledger is the lease state that Raft replicates. A new Raft group starts with an empty ledger, so every
// node also keeps the History of each process on its own disk.
//
// A node proposes to the group all history that it knows and the ledger lacks. It does so no later than when it
// reports its leases. A new group therefore has the histories of a majority of the nodes before it grants a
// lease. The order of the proposals does not matter, because merging histories gives the same result in any
// order.
//
// Histories influence only what a node proposes, never how an entry is applied.

// History holds the facts about a process that outlive its current lease.
type History struct {
	// Owner is the most recent lease, which may have expired. Previous is the lease before it.
	Owner    Tenure          `json:"owner,omitzero"`
	Previous Tenure          `json:"previous,omitzero"`
	LastRun  FinishedRun     `json:"last_run,omitzero"`
	Schedule ScheduleState   `json:"schedule,omitzero"`
	Outcome  process.Outcome `json:"outcome,omitzero"`
	Zone     ZoneChoice      `json:"zone,omitzero"`
	// Success is the latest success of a job. A later failure or miss replaces only Outcome.
	Success Success `json:"success,omitzero"`
}

// A Success is a successful run of a job. Token and Serial are those of its outcome, so a wrong clock does not affect
// the order.
type Success struct {
	Token  int64 `json:"token,omitempty"`
	Serial int64 `json:"serial,omitempty"`
	// Time is when the run ended, in Unix seconds. It is 0 if the outcome of a removed job has been cleared.
	Time int64 `json:"time,omitempty"`
}

func compareSuccesses(a, b Success) int {
	return cmp.Or(cmp.Compare(a.Token, b.Token), cmp.Compare(a.Serial, b.Serial), cmp.Compare(a.Time, b.Time))
}

// LastSuccess returns the latest success that Success or Outcome shows.
func (h History) LastSuccess() Success {
	if h.Outcome.IsProblem() {
		return h.Success
	}
	latest := Success{Token: h.Outcome.Token, Serial: h.Outcome.Serial, Time: h.Outcome.Time}
	return slices.MaxFunc([]Success{h.Success, latest}, compareSuccesses)
}

// ZoneChoice records the time zone of the node that first scheduled a job. The zero value means that none has yet.
type ZoneChoice struct {
	Zone schedule.HostZone `json:"zone"`
	// Clock is the Unix time of the choice in microseconds. If two nodes have made a choice, the earlier one counts.
	Clock int64  `json:"clock"`
	Node  string `json:"node"`
}

func (z ZoneChoice) precedes(other ZoneChoice) bool {
	isEarlier := cmp.Or(cmp.Compare(z.Clock, other.Clock), cmp.Compare(z.Node, other.Node)) < 0
	return z != ZoneChoice{} && (other == ZoneChoice{} || isEarlier)
}

// Tenure identifies one lease by its owner and fencing token. The zero value means that there is no lease.
type Tenure struct {
	// Node is the owner of the lease. It is empty if only the token is known.
	Node  string `json:"node,omitempty"`
	Token int64  `json:"token"`
}

// FinishedRun is a scheduled run of a job whose owner has released the lease.
type FinishedRun struct {
	// Due is the scheduled time of the run, in Unix seconds.
	Due int64 `json:"due"`
	// Token is the fencing token of the run. It orders the runs correctly even if a clock was wrong.
	Token int64 `json:"token"`
}

// ScheduleState records the latest request of a user to stop or resume a job.
type ScheduleState struct {
	Stopped bool `json:"stopped,omitempty"`
	// Clock orders the requests. It is the Unix time in microseconds, raised if necessary to exceed every value
	// that the writing node has seen.
	Clock int64 `json:"clock"`
	// Node is the node that recorded the request.
	Node string `json:"node"`
	// StoppedByAllOn lists the nodes whose "stop all" keeps the job stopped; see stopHolders in package cluster. The
	// data that releases up to 0.6 have stored lacks it.
	StoppedByAllOn process.NameList `json:"stopped_by_all_on,omitempty"`
}

// Histories holds the histories by process name. A value of this type is never modified.
type Histories map[string]History

// LastDue returns the scheduled time of the last finished run, or 0. Both now and the result are in Unix
// seconds. A run that was recorded with a wrong clock does not count, because it would block its job until that time.
func (h History) LastDue(now int64) int64 {
	if process.IsAhead(h.LastRun.Due, now) {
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
	return s.Version().Compare(other.Version()) > 0
}

// Version returns the place of the request in the order of all requests.
func (s ScheduleState) Version() intent.Version {
	return intent.Version{Clock: s.Clock, Writer: s.Node}
}

func (h History) merge(other History) History {
	h.Success = slices.MaxFunc([]Success{h.LastSuccess(), other.LastSuccess()}, compareSuccesses)
	h.addTenure(other.Owner)
	h.addTenure(other.Previous)
	if cmp.Or(cmp.Compare(other.LastRun.Token, h.LastRun.Token), cmp.Compare(other.LastRun.Due, h.LastRun.Due)) > 0 {
		h.LastRun = other.LastRun
	}
	if other.Schedule.Supersedes(h.Schedule) {
		h.Schedule = other.Schedule
	}
	if other.Outcome.Supersedes(h.Outcome) {
		h.Outcome = other.Outcome
	}
	if other.Zone.precedes(h.Zone) {
		h.Zone = other.Zone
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

// newerThan returns the histories in hs that contain information missing from base, each merged with its entry
// in base.
func (hs Histories) newerThan(base Histories) Histories {
	var additions Histories
	for name, h := range hs {
		merged := base[name].merge(h)
		if merged == base[name] {
			continue
		}
		if additions == nil {
			additions = Histories{}
		}
		additions[name] = merged
	}
	return additions
}

// Merge returns the union of hs and other, and whether that differs from hs.
func (hs Histories) Merge(other Histories) (Histories, bool) {
	additions := other.newerThan(hs)
	if additions == nil {
		return hs, false
	}
	union := make(Histories, len(hs)+len(additions))
	maps.Copy(union, hs)
	maps.Copy(union, additions)
	return union, true
}

// history returns the part of a process's history that can be derived from its lease record.
func (r Record) history() History {
	h := History{Owner: Tenure{Node: r.Node, Token: r.Token}}
	if r.Node == "" && r.Due != 0 && !r.Interrupted {
		h.LastRun = FinishedRun{Due: r.Due, Token: r.Token}
	}
	return h
}

// AddHistories merges hs into this node's histories. Any new information is then proposed to the other nodes.
func (c *Core) AddHistories(hs Histories) {
	union, changed := c.histories.Merge(hs)
	c.histories = union
	c.proposeNow = c.proposeNow || changed
}

// Interrupt marks the job run under the lease with this token as unfinished, so that a node may repeat the run.
// The caller must call Release afterwards.
func (c *Core) Interrupt(name string, token int64) { c.interrupted[name] = token }

// mergeHistories merges the received histories, and those derived from the named lease records, into the ledger
// and into this node's histories.
func (c *Core) mergeHistories(additions Histories, names []string) {
	g := c.group
	derived := make(Histories, len(names))
	for _, name := range names {
		derived[name] = g.Records[name].history()
	}
	g.Histories, _ = g.Histories.Merge(additions)
	g.Histories, _ = g.Histories.Merge(derived)
	c.histories, _ = c.histories.Merge(g.Histories)
}

// proposeHistories proposes the histories that this node knows and the ledger lacks. The request carries no
// boot ID, so other nodes do not mistake it for a lease renewal.
func (c *Core) proposeHistories() {
	if additions := c.histories.newerThan(c.group.Histories); additions != nil {
		c.group.propose(request{Node: c.cfg.Self, Histories: additions})
	}
}

// mayRun reports whether the history of a process allows the run scheduled for due. If due is 0, the start is
// not scheduled and is always allowed.
func (c *Core) mayRun(name string, due int64) bool {
	h := c.histories[name]
	return due == 0 || !h.Schedule.Stopped && due > h.LastDue(c.now.Unix)
}

// HasFinished reports whether the record shows that the run scheduled for due has finished. As in LastDue, a run
// recorded with a wrong clock says nothing about earlier times.
func (r Record) HasFinished(due, now int64) bool {
	isOvertaken := due < r.Due && !process.IsAhead(r.Due, now)
	return r.Node == "" && due != 0 && (isOvertaken || due == r.Due && !r.Interrupted)
}

// processNames returns the name of the process in each step of the request.
func (q *request) processNames() []string {
	names := make([]string, len(q.Steps))
	for i, s := range q.Steps {
		names[i] = s.Name
	}
	return names
}
