package address

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
)

// A Manager adds and removes the addresses of one daemon. It is safe for concurrent use. The holder argument of
// its methods is any comparable value that identifies a process.
type Manager struct {
	log     *slog.Logger
	record  func([]process.Address)
	monitor monitor

	// mu guards the fields below. It is never held during a probe.
	mu sync.Mutex
	// added lists the addresses that the daemon has added, each with its interface.
	added     []process.Address
	holders   map[any][]process.Address
	announced map[string]announcement // keyed by IP address
}

// NewManager returns a Manager that takes over the addresses added by an earlier daemon or before an in-place
// upgrade. It calls record with the updated list before it adds an address and after it removes an address.
func NewManager(log *slog.Logger, added []process.Address, record func([]process.Address)) *Manager {
	return &Manager{
		log:       log,
		record:    record,
		monitor:   monitor{log: log},
		added:     slices.Clone(added),
		holders:   map[any][]process.Address{},
		announced: map[string]announcement{},
	}
}

// InUseError reports that another host already uses an address.
type InUseError struct {
	IP string
	By net.HardwareAddr
}

// Error implements error.
func (e *InUseError) Error() string {
	return fmt.Sprintf("in use by %s. Remove it from that host, or choose another address", e.By)
}

// Claim ensures that the host has all wanted addresses. It stops adding addresses once ctx is cancelled. After
// an error, the caller must call Release.
func (k *Manager) Claim(ctx context.Context, holder any, wanted []process.Address) error {
	return k.claim(ctx, holder, wanted, findAndProbe)
}

// ClaimWithoutProbe is like Claim, but skips conflict detection. It is for addresses whose previous host has
// lost its lease.
func (k *Manager) ClaimWithoutProbe(ctx context.Context, holder any, wanted []process.Address) error {
	return k.claim(ctx, holder, wanted, findLink)
}

func (k *Manager) claim(
	ctx context.Context, holder any, wanted []process.Address, examine func(process.Address) (*link, error),
) error {
	k.mu.Lock()
	// Register the holder first, so that another holder's Release does not remove an address that is already
	// present.
	if ctx.Err() == nil {
		k.holders[holder] = wanted
	}
	k.mu.Unlock()
	links := make([]*link, len(wanted))
	failed := make([]error, len(wanted))
	var probes sync.WaitGroup
	for i, a := range wanted {
		probes.Go(func() { links[i], failed[i] = examine(a) })
	}
	probes.Wait()
	if err := k.addAll(ctx, wanted, links, failed); err != nil {
		return err
	}
	for _, l := range links {
		if l != nil {
			k.announce(l.Address, true)
		}
	}
	return nil
}

// findAndProbe finds the interface for an address and probes its network for conflicts. It returns nil if this
// host already has the address.
func findAndProbe(a process.Address) (*link, error) {
	l, err := findLink(a)
	if l == nil {
		return nil, err
	}
	owner, err := l.probe()
	if owner == nil {
		return l, err
	}
	l, err = findLink(a)
	// Another program added the address during the probe, and the response came from a second interface of this
	// host.
	if l == nil {
		return nil, err
	}
	return nil, &InUseError{IP: a.IP, By: owner}
}

// addAll adds each address that has a link. It adds nothing if a probe has failed, and stops at the first
// error.
func (k *Manager) addAll(ctx context.Context, wanted []process.Address, links []*link, failed []error) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	for i := 0; i < len(links) && errors.Join(failed...) == nil; i++ {
		if links[i] != nil {
			failed[i] = k.add(links[i])
		}
	}
	for i, err := range failed {
		if err != nil {
			return fmt.Errorf("address: cannot add %s: %w", wanted[i].IP, err)
		}
	}
	return nil
}

// add records an address before adding it, so that the next daemon knows about it even if this daemon is
// killed. The caller must hold mu.
func (k *Manager) add(l *link) error {
	// The address may have been added during the probe.
	if still, err := findLink(l.Address); still == nil {
		return err
	}
	before := k.added
	k.setAdded(append(without(before, l.IP), l.Address))
	if err := l.add(); err != nil {
		k.setAdded(before)
		return err
	}
	k.log.Info("added address " + l.String())
	return nil
}

func (k *Manager) setAdded(added []process.Address) {
	k.added = added
	k.record(added)
}

// Resume registers the addresses that a process held under an earlier daemon or before an in-place upgrade.
func (k *Manager) Resume(holder any, held []process.Address) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.holders[holder] = held
}

// Release removes the addresses of a holder that no other holder needs.
func (k *Manager) Release(holder any) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.holders, holder)
	k.removeUnused()
}

// RemoveUnused removes the IP addresses that the daemon added to the host and that no process claims any more.
// Call it after the last Resume.
func (k *Manager) RemoveUnused() { k.Release(nil) }

// RemoveAll removes all added addresses, even those of a holder that hangs.
func (k *Manager) RemoveAll() {
	k.mu.Lock()
	defer k.mu.Unlock()
	clear(k.holders)
	k.removeUnused()
}

// removeUnused removes the added addresses that have no holder. An address that cannot be removed stays in the
// list, so the next call retries. The caller must hold mu.
func (k *Manager) removeUnused() {
	unused := k.added
	for _, held := range k.holders {
		for _, a := range held {
			unused = without(unused, a.IP)
		}
	}
	for _, a := range unused {
		if err := Remove(a); err != nil {
			k.log.Error("cannot remove an address: remove it with ip address del", "address", a.String(), "error", err)
			continue
		}
		delete(k.announced, a.IP)
		k.log.Info("removed address " + a.String())
		k.setAdded(without(k.added, a.IP))
	}
}

// Added returns the addresses that the daemon has added, for use with NewManager. The caller must not modify
// the list.
func (k *Manager) Added() []process.Address {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.added
}

func without(all []process.Address, ip string) []process.Address {
	return slices.DeleteFunc(slices.Clone(all), func(a process.Address) bool { return a.IP == ip })
}
