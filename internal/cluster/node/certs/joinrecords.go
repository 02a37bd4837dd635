package certs

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// A JoinRecord is what all nodes know about a join token. Only the issuer's [Tokens] can admit a host.
type JoinRecord struct {
	// Issuer is the key of the node that accepts the token. It is empty until that node's own record has arrived.
	Issuer string `json:"issuer,omitempty"`
	// Until is when the token expires, in Unix milliseconds.
	Until int64 `json:"until"`
	// Uses is the number of hosts that may still join.
	Uses    int  `json:"uses"`
	Revoked bool `json:"revoked,omitempty"`
	// Admitted has the sorted keys of the nodes that have joined with the token.
	Admitted []string `json:"admitted,omitempty"`
	// Origin is zero for a token that an older release has stored.
	Origin Origin `json:"origin,omitzero"`
}

// Origin says who has made a join token, on which node, and when.
type Origin struct {
	By      string         `json:"by,omitempty"`
	Lineage caller.Lineage `json:"lineage,omitempty"`
	Node    string         `json:"node"`
	Created int64          `json:"created"` // Created is in Unix milliseconds.
}

// JoinRecords maps the result of [Token.ID] to the record of each join token.
type JoinRecords map[string]JoinRecord

// ID returns the hash under which nodes store the token.
func (t Token) ID() string { return fingerprint([]byte(t.Secret)) }

// JoinTokenName returns the name that users see for the join token with this ID. No other token has a colon in its name.
func JoinTokenName(id string) string { return "join:" + id[:min(len(id), 10)] }

// IsValid reports whether the token can admit another host.
func (r JoinRecord) IsValid(now time.Time) bool {
	return !r.Revoked && r.Uses > 0 && now.UnixMilli() <= r.Until
}

// merge combines two records of one token. The result does not depend on their order.
func (r JoinRecord) merge(other JoinRecord) JoinRecord {
	r.Issuer = max(r.Issuer, other.Issuer)
	r.Until = max(r.Until, other.Until)
	r.Uses = min(r.Uses, other.Uses)
	r.Revoked = r.Revoked || other.Revoked
	r.Admitted = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.Admitted, other.Admitted))))
	if other.Origin.Created > r.Origin.Created {
		r.Origin = other.Origin
	}
	return r
}

// WithJoinRecords returns a copy of s into which the records are merged, and reports whether it differs from s.
func (s Shared) WithJoinRecords(records JoinRecords) (merged Shared, changed bool) {
	all := JoinRecords{}
	maps.Copy(all, s.JoinTokens)
	for id, r := range records {
		known, exists := all[id]
		if exists {
			r = known.merge(r)
		}
		all[id] = r
		changed = changed || !exists || !reflect.DeepEqual(r, known)
	}
	if changed {
		s.JoinTokens = all
	}
	return s, changed
}

// revocationsFor returns a revocation for each token of the node with the key issuer.
func (records JoinRecords) revocationsFor(issuer string) JoinRecords {
	revoked := JoinRecords{}
	for id, r := range records {
		if r.Issuer == issuer {
			r.Revoked = true
			revoked[id] = r
		}
	}
	return revoked
}

// joinRecordRetention is how long a record outlives its token, because the issuer's clock may be late.
const joinRecordRetention = 24 * time.Hour

// WithoutOldJoinRecords returns a copy of s without the expired join tokens, except those that have admitted a member.
func (s Shared) WithoutOldJoinRecords(now time.Time) Shared {
	isMember := func(key string) bool {
		_, exists := s.Nodes[key]
		return exists
	}
	s.JoinTokens = maps.Clone(s.JoinTokens)
	maps.DeleteFunc(s.JoinTokens, func(_ string, r JoinRecord) bool {
		return now.Sub(time.UnixMilli(r.Until)) > joinRecordRetention && !slices.ContainsFunc(r.Admitted, isMember)
	})
	return s
}

// Records describes the tokens of the node with the key issuer. A token that the node has published and no longer
// has, as after a restore, is described as used up.
func (t Tokens) Records(issuer string, published JoinRecords) JoinRecords {
	records := JoinRecords{}
	for id, r := range published {
		if r.Issuer == issuer {
			records[id] = JoinRecord{}
		}
	}
	for _, entry := range slices.Sorted(maps.Keys(t)) {
		id, key, isReservation := strings.Cut(entry, "/")
		r := records[id]
		r.Issuer = issuer
		r.Until = t[entry].Until.UnixMilli()
		r.Uses = cmp.Or(t[entry].Uses, r.Uses)
		if isReservation {
			r.Admitted = append(r.Admitted, key)
		}
		records[id] = r
	}
	return records
}
