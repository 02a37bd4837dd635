package acme

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// These limits keep the records within what nodes can exchange. A name takes two slots, and about 5 KiB.
const (
	maxSlots       = 4 * domain.MaxNamesInCluster
	maxStoredBytes = 4 << 20
)

// kind says what a record holds. Each kind has records of its own, so that a failed order on one side of a partition
// cannot replace the certificate that the other side has got.
type kind string

const (
	certificateKind kind = "certificate"
	orderKind       kind = "order"   // the last order of a name
	accountKind     kind = "account" // the account at an authority
	inquiryKind     kind = "inquiry" // when an authority was last asked for renewal information

	plainKind              kind = "plain"               // the schemes of a name that has or had a plain entry
	removedKind            kind = "removed_certificate" // a user's certificate that waits for its successor
	rotationKind           kind = "rotation"            // when all keys were last declared exposed
	retiredCertificateKind kind = "retired_certificate" // an exposed certificate that is not revoked yet
	retiredAccountKind     kind = "retired_account"     // an exposed account that is not deactivated yet
)

// recordID identifies a record. Name is a domain, a fingerprint for a removed or retired key, or empty.
type recordID struct {
	Kind kind `json:"kind"`
	// Authority is the URL of the ACME directory.
	Authority string `json:"authority"`
	Name      string `json:"name,omitempty"`
}

// record is the stored form of all kinds.
type record struct {
	recordID
	// Time is when the certificate arrived, the order began or ended, or the inquiry or revocation began.
	Time time.Time `json:"time,omitzero"`
	// PEM holds the chain and the key of a certificate, or the key of an account.
	PEM string `json:"pem,omitempty"`
	// Deploy is the Need.Deploy for which the order was placed, the account was created, or Paths was recorded.
	Deploy int64 `json:"deploy,omitempty"`
	// AccountURL is set for an account, and for the certificates that it has ordered.
	AccountURL string `json:"account_url,omitempty"`
	// Terms is the URL of the terms that an account has accepted.
	Terms string `json:"terms,omitempty"`
	Order order  `json:"order,omitzero"`
	// Domain is the name of a retired certificate.
	Domain string `json:"domain,omitempty"`
	// App and Claims identify the claims to which a record of plainKind or removedKind applies. Claims maps each name
	// to its Claim.Since.
	App    string           `json:"app,omitempty"`
	Claims map[string]int64 `json:"claims,omitempty"`
	// Paths is like Site.Paths, but is also true for the entries that stay plain.
	Paths map[string]bool `json:"paths,omitempty"`
}

// order holds the state of a record of the orderKind, or of the revocation of a retired key.
type order struct {
	// Node is the node that works on the order. It is empty once the order has ended.
	Node      string          `json:"node,omitempty"`
	Challenge route.Challenge `json:"challenge,omitzero"`
	// Attempts counts the orders that have begun since the last success, and Failure is the reason of the last failure.
	Attempts   int       `json:"attempts,omitempty"`
	Failure    string    `json:"failure,omitempty"`
	RetryAfter time.Time `json:"retry_after,omitzero"`
	// RenewAt is when the authority wants the current certificate to be renewed, if that is earlier than usual.
	RenewAt time.Time `json:"renew_at,omitzero"`
	// FirstAttempt is when the first of the Attempts began.
	FirstAttempt time.Time `json:"first_attempt,omitzero"`
	// NeedsExternalAccount is true if Failure says that the authority accepts only external accounts.
	NeedsExternalAccount bool `json:"needs_external_account,omitempty"`
}

// beginAttempt counts an order or a revocation.
func (r *record) beginAttempt(now time.Time) {
	r.Time = now
	r.Order.Attempts++
	r.Order.FirstAttempt = timespec.Earlier(r.Order.FirstAttempt, now)
}

func fingerprint(data []byte) string { return fmt.Sprintf("%.10x", sha256.Sum256(data)) }

func (r record) encode() secret.String {
	text, _ := json.Marshal(r) // Only a time beyond the year 9999 could fail.
	return secret.String(text)
}

// Slots holds encoded records under opaque names. An empty value is a removal. A cluster remembers each removal
// forever, so slots are reused once there are many.
type Slots map[string]secret.String

// storedRecord is a decoded record with its place.
type storedRecord struct {
	record
	slot string
	// certificate is nil for the kinds that have none.
	certificate *Certificate
}

// Records is an immutable, decoded copy of the slots. The zero value is empty.
type Records struct {
	slots  Slots
	bySlot map[string]storedRecord
	byID   map[recordID]storedRecord
	// certificates holds, by name, the certificates of all authorities.
	certificates map[string][]storedRecord
	// removed holds the records of the removedKind, and retired those of both retired kinds.
	removed, retired []storedRecord
}

// Reload returns the records in the slots, and decodes only those that differ from r. It skips a damaged record,
// which is then ordered again.
func (r Records) Reload(slots Slots) Records {
	next := Records{
		slots:        slots,
		bySlot:       map[string]storedRecord{},
		byID:         map[recordID]storedRecord{},
		certificates: map[string][]storedRecord{},
	}
	for _, slot := range slices.Sorted(maps.Keys(slots)) {
		stored, isValid := r.bySlot[slot]
		if slots[slot] != r.slots[slot] {
			stored, isValid = decodeRecord(slot, slots[slot])
		}
		if !isValid {
			continue
		}
		next.bySlot[slot] = stored
		// Two sides of a partition may have reused different slots for one record.
		if !stored.Time.Before(next.byID[stored.recordID].Time) {
			next.byID[stored.recordID] = stored
		}
		switch stored.Kind {
		case certificateKind:
			next.certificates[stored.Name] = append(next.certificates[stored.Name], stored)
		case removedKind:
			next.removed = append(next.removed, stored)
		}
	}
	for _, stored := range next.byID {
		if stored.Kind == retiredCertificateKind || stored.Kind == retiredAccountKind {
			next.retired = append(next.retired, stored)
		}
	}
	return next
}

func decodeRecord(slot string, value secret.String) (stored storedRecord, isValid bool) {
	stored.slot = slot
	err := json.Unmarshal([]byte(value.Reveal()), &stored.record)
	if err == nil && slices.Contains([]kind{certificateKind, removedKind, retiredCertificateKind}, stored.Kind) {
		stored.certificate, err = ParseCertificate(secret.String(stored.PEM))
	}
	return stored, err == nil
}

// get returns a record. If there is none, only the recordID of the result is set.
func (r Records) get(k kind, authority, name string) storedRecord {
	id := recordID{Kind: k, Authority: authority, Name: name}
	stored := r.byID[id]
	stored.recordID = id
	return stored
}

// Challenges returns the challenges of the orders that are under way, sorted by token.
func (r Records) Challenges() (challenges []route.Challenge) {
	for _, stored := range r.byID {
		if stored.Order.Challenge.Token != "" {
			challenges = append(challenges, stored.Order.Challenge)
		}
	}
	slices.SortFunc(challenges, func(a, b route.Challenge) int { return cmp.Compare(a.Token, b.Token) })
	return challenges
}

// place returns the changes that store the records.
func (r Records) place(records ...record) Slots {
	changes := Slots{}
	for _, added := range records {
		changes[r.chooseSlot(added.recordID, changes)] = added.encode()
	}
	return changes
}

// chooseSlot prefers a slot whose name derives from the ID, so that clusters that meet lose no record.
func (r Records) chooseSlot(id recordID, taken Slots) string {
	if stored, exists := r.byID[id]; exists {
		return stored.slot
	}
	if len(r.slots) >= maxSlots {
		for slot, value := range r.slots {
			if value == "" && taken[slot] == "" {
				return slot
			}
		}
	}
	for i := 0; ; i++ {
		slot := fmt.Sprintf("%.10x", sha256.Sum256(fmt.Appendln(nil, id.Kind, id.Authority, id.Name, i)))
		if _, isUsed := r.bySlot[slot]; !isUsed && taken[slot] == "" {
			return slot
		}
	}
}

func (r Records) size() (bytes int) {
	for _, value := range r.slots {
		bytes += len(value)
	}
	return bytes
}
