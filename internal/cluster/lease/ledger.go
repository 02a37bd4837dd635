package lease

import (
	"maps"
	"slices"
	"time"
)

// ledger is the state machine that Raft replicates. Every node applies the same log entries to it in the same
// order. The ledger never reads a clock.
type ledger struct {
	// Members is keyed by node nickname.
	Members map[string]member `json:"members"`
	// Records is keyed by process name.
	Records map[string]Record `json:"records"`
	// Wait is how long leases granted by earlier Raft groups may still be valid. The group grants no new lease
	// until the wait has ended, which sets Wait to 0.
	Wait time.Duration `json:"wait,omitempty"`
	// Floor is an upper bound on the fencing tokens that earlier groups have granted.
	Floor int64 `json:"floor"`
	// All lists the nodes that may hold a lease from an earlier group, or is nil if they are unknown. Reported
	// lists the nodes that have reported their leases and their greatest token to this group.
	All      []string `json:"all,omitempty"`
	Reported []string `json:"reported,omitempty"`

	// Version and Reserved have the same meaning as in VoterSet. Stored lists the nodes that have written the
	// current voter set to disk.
	Version  uint64   `json:"version,omitempty"`
	Reserved uint64   `json:"reserved,omitempty"`
	Stored   []string `json:"stored,omitempty"`

	Histories Histories `json:"histories,omitempty"`
}

type member struct {
	ID    uint64 `json:"id"`
	Voter bool   `json:"voter,omitempty"`
}

// Record describes the lease of one process. The record stays in the ledger after the lease is released.
type Record struct {
	// Node is the owner of the lease, or "" if the lease is free.
	Node string `json:"node,omitempty"`
	// Boot is a random ID that changes each time the owner's daemon starts.
	Boot  uint64        `json:"boot,omitempty"`
	Token int64         `json:"token"`
	Lease time.Duration `json:"lease"`
	// Stamp is the index of the log entry that last changed or renewed the lease.
	Stamp uint64 `json:"stamp"`
	// Due is the Unix time of the latest scheduled run.
	Due int64 `json:"due,omitempty"`

	// Interrupted is true if the lease was released before the run at Due had finished.
	Interrupted bool `json:"interrupted,omitempty"`
}

// request is the payload of a Raft log entry. It batches all lease operations that one node wants at a given
// time.
type request struct {
	Node   string        `json:"node"`
	Boot   uint64        `json:"boot"`
	Serial uint64        `json:"serial"`
	Lease  time.Duration `json:"lease"`
	// Open is true if the leader has measured that the ledger's Wait time has passed.
	Open bool `json:"open,omitempty"`
	// Report is true if Steps lists all leases that the node holds.
	Report bool `json:"report,omitempty"`
	// Floor is the greatest token that the node has seen. It is only set together with Report.
	Floor int64  `json:"floor,omitempty"`
	Steps []step `json:"steps,omitempty"`

	// Stored is the value of VoterSet.Reserved that the node has written to disk.
	Stored uint64 `json:"stored,omitempty"`
	// Reserve is the lowest voter set version to reserve. It is set if the ledger has no reserved version yet.
	Reserve uint64 `json:"reserve,omitempty"`

	// Histories holds the process histories that the node knows and the ledger lacks.
	Histories Histories `json:"histories,omitempty"`
}

// requestID identifies a request. Retries of a request have the same ID.
type requestID struct{ boot, serial uint64 }

func (q *request) id() requestID { return requestID{boot: q.Boot, serial: q.Serial} }

func (q *request) onlyRenews() bool {
	return !q.Open && !q.Report && len(q.Steps) > 0 &&
		!slices.ContainsFunc(q.Steps, func(s step) bool { return s.Verb != renew })
}

type step struct {
	Verb  verb   `json:"verb"`
	Name  string `json:"name"`
	Token int64  `json:"token"`
	// Stamp is the Record.Stamp of the lease that the node saw free or expired. An acquisition fails if the
	// record has changed since then.
	Stamp uint64 `json:"stamp,omitempty"`
	Due   int64  `json:"due,omitempty"`

	// Interrupted is copied to Record.Interrupted when the step releases a lease.
	Interrupted bool `json:"interrupted,omitempty"`
	// Rewinds makes an acquisition replace a later Record.Due, which came from a wrong clock.
	Rewinds bool `json:"rewinds,omitempty"`
}

type verb int

const (
	acquire verb = 1
	renew   verb = 2
	release verb = 3
)

// apply executes one step of a request, and reports whether the requesting node holds the lease afterwards.
func (l *ledger) apply(index uint64, q *request, s step) bool {
	r, known := l.Records[s.Name]
	own := r.Node == q.Node && r.Token == s.Token
	duration := q.Lease
	mayBeOfEarlierGroup := !known && l.Wait > 0
	switch {
	case s.Verb == acquire && l.Wait == 0 && s.Stamp == r.Stamp && s.Token > max(r.Token, l.Floor):
		r.Due = max(r.Due, s.Due)
		if s.Rewinds {
			r.Due = s.Due
		}
	// While a new group is still waiting, a node may also renew a lease that an earlier group granted.
	case s.Verb == renew && (own || mayBeOfEarlierGroup):
		// The owner may still rely on a longer renewal, which can have overtaken this one.
		duration = max(duration, r.Lease)
		r.Due = max(r.Due, s.Due)
	case s.Verb == release && own:
		l.Records[s.Name] = Record{Token: r.Token, Stamp: index, Due: r.Due, Interrupted: s.Interrupted}
		return false
	default:
		return false
	}
	l.Records[s.Name] = Record{Node: q.Node, Boot: q.Boot, Token: s.Token, Lease: duration, Stamp: index, Due: r.Due}
	return true
}

// tryEndWait records a node's lease report, and returns true if the request ends the ledger's Wait. The wait
// ends when all nodes have reported or the time has passed. In both cases a majority of the voters must have
// reported, because only a majority is sure to know every granted token.
func (l *ledger) tryEndWait(q *request) bool {
	if l.Wait == 0 {
		return false
	}
	if q.Report && !slices.Contains(l.Reported, q.Node) {
		l.Reported = append(l.Reported, q.Node)
		l.Floor = max(l.Floor, q.Floor)
	}
	all := l.All != nil && !slices.ContainsFunc(l.All, func(nick string) bool {
		return !slices.Contains(l.Reported, nick)
	})
	if !all && !q.Open || !isMajority(l.Reported, l.voters()) {
		return false
	}
	l.Wait = 0
	l.All = nil
	l.Reported = nil
	return true
}

func (l *ledger) voters() (nicks []string) {
	for _, nick := range slices.Sorted(maps.Keys(l.Members)) {
		if l.Members[nick].Voter {
			nicks = append(nicks, nick)
		}
	}
	return nicks
}
