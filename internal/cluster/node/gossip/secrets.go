package gossip

import (
	"errors"
	"slices"

	"github.com/hashicorp/memberlist"
)

// SetSecrets replaces the cluster secrets, also for a running [Membership]. The first secret signs and
// encrypts, and the others are only accepted. This allows rotation without downtime: all nodes accept the new
// secret before any node uses it.
func (t *Keyring) SetSecrets(secrets []string) error {
	if len(secrets) == 0 {
		return errors.New("a cluster needs a secret")
	}
	all := make([]keys, len(secrets))
	for i, secret := range secrets {
		all[i] = keysOf(secret)
	}
	t.ringMu.Lock()
	defer t.ringMu.Unlock()
	t.keys.Store(&all)
	if t.ring == nil {
		return nil
	}
	return syncKeyring(t.ring, all)
}

// newRing creates the memberlist keyring for a Membership that is starting.
func (t *Keyring) newRing() (*memberlist.Keyring, error) {
	t.ringMu.Lock()
	defer t.ringMu.Unlock()
	t.ring = &memberlist.Keyring{}
	return t.ring, syncKeyring(t.ring, *t.keys.Load())
}

// syncKeyring makes ring contain exactly the given keys, with the first as the primary key. The ring may be in
// use.
func syncKeyring(ring *memberlist.Keyring, all []keys) error {
	for i := range all {
		if err := ring.AddKey(all[i].gossip[:]); err != nil {
			return err
		}
	}
	if err := ring.UseKey(all[0].gossip[:]); err != nil {
		return err
	}
	installed := slices.Clone(ring.GetKeys())
	// Keys are removed from the end, because RemoveKey shifts the following keys in a slice that memberlist may
	// be reading concurrently.
	for _, key := range slices.Backward(installed) {
		if !slices.ContainsFunc(all, func(k keys) bool { return string(k.gossip[:]) == string(key) }) {
			if err := ring.RemoveKey(key); err != nil {
				return err
			}
		}
	}
	return nil
}
