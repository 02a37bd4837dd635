package acme

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// A rotation replaces all keys, because they may have been stolen. The rotation's record holds only a time. Every key
// from before that time is called exposed, even if the key arrives later from an absent node or a backup. The Orderer
// replaces each exposed certificate, and stops using each exposed account. It keeps a copy of each exposed key, called
// a retired key, until the authority has revoked the key.

// accountRetention is how long the Orderer retries the deactivation of an account. After that time, the account's
// authorizations have expired.
const accountRetention = 30 * 24 * time.Hour

func (r Records) rotationTime() time.Time { return r.get(rotationKind, "", "").Time }

// keyTime returns the time for the record of a new key. A slow clock must not make the key look exposed.
func (r Records) keyTime() time.Time { return timespec.Later(time.Now(), r.rotationTime()) }

// isExposed reports whether a record is an ordered certificate or an account from before the last rotation.
func (r Records) isExposed(stored record) bool {
	isKey := stored.Kind == certificateKind || stored.Kind == accountKind
	return isKey && stored.PEM != "" && stored.Time.Before(r.rotationTime())
}

// HasKeys reports whether the records have the key of a certificate or an account.
func (r Records) HasKeys() bool {
	for _, stored := range r.bySlot {
		if stored.PEM != "" {
			return true
		}
	}
	return false
}

// OrderedNames returns the sorted names that have a valid ordered certificate.
func (r Records) OrderedNames(now time.Time) (names []string) {
	for name, list := range r.certificates {
		if slices.ContainsFunc(list, func(c storedRecord) bool { return !c.certificate.hasExpired(now) }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Rotate marks all existing keys as exposed, so that the ordering node replaces and revokes them. It returns when the
// cluster has stored the rotation, and does not wait for the authority. Any node may call Rotate.
func (o *Orderer) Rotate(ctx context.Context) error {
	for {
		changes, at := o.cluster.State().rotation(time.Now())
		err := o.change(ctx, changes) // The ordering node may already have replaced some of the records.
		if !o.cluster.State().Records.rotationTime().Before(at) {
			return nil
		}
		wakeup.Sleep(ctx, storeRetry)
		if ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
	}
}

// rotation returns the changes that begin a rotation, and its time.
func (s State) rotation(now time.Time) (changes Slots, at time.Time) {
	at = timespec.Later(now, s.Records.rotationTime())
	for _, r := range s.Records.bySlot {
		if r.Kind == certificateKind || r.Kind == accountKind {
			at = timespec.Later(at, r.Time.Add(time.Nanosecond)) // Another node's clock may be ahead.
		}
	}
	records := []record{{recordID: recordID{Kind: rotationKind}, Time: at}}
	// Earlier failures must not delay the replacement of a certificate.
	for _, n := range s.Needs {
		last := s.Records.get(orderKind, s.Authority, n.Name).record
		if s.Records.get(certificateKind, s.Authority, n.Name).certificate != nil && last.Order.Node == "" {
			last.Order = order{RetryAfter: last.Order.RetryAfter}
			records = append(records, last)
		}
	}
	changes = s.Records.place(records...)
	slots := Slots{}
	maps.Copy(slots, s.Records.slots)
	maps.Copy(slots, changes)
	maps.Copy(changes, s.Records.Reload(slots).retirements(now))
	return changes, at
}

// retirements returns the changes that copy the exposed keys before their successors overwrite them, and that take
// exposed accounts out of use.
func (r Records) retirements(now time.Time) Slots {
	var copies []record
	changes := Slots{}
	for slot, stored := range r.bySlot {
		if !r.isExposed(stored.record) || stored.certificate != nil && stored.certificate.hasExpired(now) {
			continue
		}
		if stored.Kind == accountKind {
			changes[slot] = ""
		}
		id := stored.retiredID()
		if _, exists := r.byID[id]; exists {
			continue
		}
		retired := record{recordID: id, Time: now, PEM: stored.PEM, AccountURL: stored.AccountURL, Domain: stored.Name}
		if stored.certificate != nil {
			retired.PEM = string(encodeCertificate(stored.certificate.Leaf)) + string(stored.certificate.keyPEM())
		}
		copies = append(copies, retired)
	}
	maps.Copy(changes, r.place(copies...))
	return changes
}

// retiredID identifies the retired copy of a certificate or an account.
func (r storedRecord) retiredID() recordID {
	if r.certificate != nil {
		return recordID{Kind: retiredCertificateKind, Authority: r.Authority, Name: fingerprint(r.certificate.Leaf.Raw)}
	}
	return recordID{Kind: retiredAccountKind, Authority: r.Authority, Name: fingerprint([]byte(r.PEM))}
}
