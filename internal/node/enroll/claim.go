package enroll

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// claimPatience is how long the others may go on to see a node that has ended, before the host that has its key counts as a copy.
const claimPatience = 15 * time.Second

// settle claims the place of this node whenever another one has it, until ctx ends.
func (k *Keeper) settle(ctx context.Context) {
	for {
		if err := k.claim(ctx); err != nil {
			k.log.Debug("node has no place in its cluster", "error", err)
		}
		select {
		case <-k.displaced:
		case <-ctx.Done():
			return
		}
	}
}

// claim has all know this node under its name and address. The key may still be known under others: then the host was renamed or moved, its state is an old
// one, or it is a copy. The host that runs there keeps its place.
func (k *Keeper) claim(ctx context.Context) error {
	k.claiming.Lock()
	defer k.claiming.Unlock()
	if err := k.Refused(); err != nil {
		return err
	}
	known := k.Shared().Nodes[k.Node.Key()]
	if known.SamePlace(k.self()) {
		return nil
	}
	// earlier releases let a copy take the place of its original, whose name is in the certificate
	if known.Checked || k.Node.Names(known) || !k.Node.Names(k.self()) {
		runs, err := k.runsAt(ctx, known.Address)
		switch {
		case err != nil:
			return err
		case runs && known.Identifier == k.self().Identifier: // gossip has the one that began later wait
			return nil
		case runs:
			return k.stepAside(known)
		}
	}
	err := k.update(func(s certs.Shared) (certs.Shared, error) {
		self := k.self()
		self.Change, self.Checked = s.Nodes[k.Node.Key()].Change+1, true
		self.Removed = s.Nodes[k.Node.Key()].Removed
		return s.With(k.Node.Key(), self), nil
	})
	k.announce()
	return err
}

// runsAt reports whether another host with the key of this one answers at an address.
func (k *Keeper) runsAt(ctx context.Context, address string) (bool, error) {
	var same atomic.Bool
	settings := k.Node.Client()
	verify := settings.VerifyConnection
	settings.VerifyConnection = func(c tls.ConnectionState) error {
		same.Store(certs.KeyOf(c.PeerCertificates[0]) == k.Node.Key())
		return verify(c)
	}
	data, err := post(ctx, settings, address, Path, message{Run: k.run})
	if !same.Load() {
		return false, nil
	}
	if errors.Is(err, certs.ErrRevoked) {
		k.revoked()
	}
	var answer message
	if err == nil {
		err = answer.read(data)
	}
	return err == nil && answer.Run != k.run, err
}

// contest is for a node that others do not let have its place, as they see the one that had it.
func (k *Keeper) contest(ctx context.Context, known certs.Member) error {
	k.claiming.Lock()
	defer k.claiming.Unlock()
	if err := k.Refused(); err != nil {
		return err
	}
	runs, err := k.runsAt(ctx, known.Address)
	if err != nil {
		return err
	}
	if time.Since(k.contested) > 4*claimPatience { // that was another time
		k.contested = time.Now()
	}
	if runs || time.Since(k.contested) >= claimPatience {
		return k.stepAside(known)
	}
	return fmt.Errorf("the cluster still sees %s, whose key this host has", known.Nick)
}

// withoutCopies leaves out of what another node knows the hosts that would take the place of a node that runs. The caller holds mu.
func (k *Keeper) withoutCopies(other certs.Shared) certs.Shared {
	nodes := maps.Clone(other.Nodes)
	maps.DeleteFunc(nodes, func(key string, m certs.Member) bool {
		known, there := k.Shared().Nodes[key]
		return there && key != k.Node.Key() && m.Identifier != known.Identifier && (known.Checked || !m.Checked) && k.running(known.Identifier)
	})
	other.Nodes = nodes
	return other
}
