package lease

import (
	"maps"
	"slices"
	"time"
)

// ledger is what the nodes agree on. Each applies the same entries of the log to it, in the same order. It knows no clock.
type ledger struct {
	Members map[string]member `json:"members"` // by nick
	Records map[string]Record `json:"records"` // by the name of the process
	// Wait is how long leases of earlier groups may still last. Nothing is granted before it is over; then it is 0.
	Wait  time.Duration `json:"wait,omitempty"`
	Floor int64         `json:"floor"` // no token of an earlier group was greater
	// All are the nodes that may have such a lease, nil if that is not known. Reported are those that have told their leases and their greatest token.
	All      []string `json:"all,omitempty"`
	Reported []string `json:"reported,omitempty"`

	// Version and Reserved are those of the VoterSet of the group. Stored are the nodes that have it on their disks.
	Version  uint64   `json:"version,omitempty"`
	Reserved uint64   `json:"reserved,omitempty"`
	Stored   []string `json:"stored,omitempty"`

	Histories Histories `json:"histories,omitempty"`
}

type member struct {
	ID    uint64 `json:"id"`
	Voter bool   `json:"voter,omitempty"`
}

// Record says which node owns a process. It stays when the lease is given back.
type Record struct {
	Node  string        `json:"node,omitempty"` // "" for none
	Boot  uint64        `json:"boot,omitempty"` // tells the starts of its daemon apart
	Token int64         `json:"token"`
	Lease time.Duration `json:"lease"`
	Stamp uint64        `json:"stamp"`         // the index of the entry that changed or renewed it last
	Due   int64         `json:"due,omitempty"` // Unix time of the last run by a schedule

	Interrupted bool `json:"interrupted,omitempty"` // the lease was given back before that run had finished
}

// request is an entry of the log: all that one node wants at a moment.
type request struct {
	Node   string        `json:"node"`
	Boot   uint64        `json:"boot"`
	Serial uint64        `json:"serial"`
	Lease  time.Duration `json:"lease"`
	Open   bool          `json:"open,omitempty"`   // the node has seen Wait pass
	Report bool          `json:"report,omitempty"` // Steps has all leases of the node
	Floor  int64         `json:"floor,omitempty"`  // with Report, the greatest token that it has seen
	Steps  []step        `json:"steps,omitempty"`

	Stored  uint64 `json:"stored,omitempty"`  // VoterSet.Reserved on the disk of the node
	Reserve uint64 `json:"reserve,omitempty"` // the least version to reserve, if the ledger of the node has none

	Histories Histories `json:"histories,omitempty"` // what the node knows beyond the ledger
}

// requestID is the same for a request and its repetitions.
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
	Stamp uint64 `json:"stamp,omitempty"` // of the record that the node has seen free, or without a renewal for a whole lease
	Due   int64  `json:"due,omitempty"`

	Interrupted bool `json:"interrupted,omitempty"` // for release; see Record
}

type verb int

const (
	acquire verb = 1
	renew   verb = 2
	release verb = 3
)

// apply carries a step out, and reports whether the node has the lease then.
func (l *ledger) apply(index uint64, q *request, s step) bool {
	r, known := l.Records[s.Name]
	own := r.Node == q.Node && r.Token == s.Token
	switch {
	case s.Verb == acquire && l.Wait == 0 && s.Stamp == r.Stamp && s.Token > max(r.Token, l.Floor):
		r.Due = max(r.Due, s.Due)
	case s.Verb == renew && (own || !known && l.Wait > 0): // the second is a lease of an earlier group
		r.Due = max(r.Due, s.Due)
	case s.Verb == release && own:
		l.Records[s.Name] = Record{Token: r.Token, Stamp: index, Due: r.Due, Interrupted: s.Interrupted}
		return false
	default:
		return false
	}
	l.Records[s.Name] = Record{Node: q.Node, Boot: q.Boot, Token: s.Token, Lease: q.Lease, Stamp: index, Due: r.Due}
	return true
}

// open takes a report, and tells whether that or the time has ended Wait. A majority has to report in any case, because it knows each token that was granted.
func (l *ledger) open(q *request) bool {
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
