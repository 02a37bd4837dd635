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

// Keeper manages the addresses of one daemon. Its methods may be called from any goroutine. A holder is any comparable value that identifies a process.
type Keeper struct {
	log     *slog.Logger
	record  func([]process.Address)
	monitor monitor

	mu        sync.Mutex        // never held during a probe
	added     []process.Address // by the daemon, each with its interface
	holders   map[any][]process.Address
	announced map[string]announcement // by IP address
}

// NewKeeper returns a Keeper that takes over the addresses that an earlier daemon or image has added. It passes each new list of added addresses to record:
// before it adds an address, and after it has removed one.
func NewKeeper(log *slog.Logger, added []process.Address, record func([]process.Address)) *Keeper {
	return &Keeper{
		log:       log,
		record:    record,
		monitor:   monitor{log: log},
		added:     slices.Clone(added),
		holders:   map[any][]process.Address{},
		announced: map[string]announcement{},
	}
}

// InUseError reports that another host answers for an address.
type InUseError struct {
	IP string
	By net.HardwareAddr
}

// Error implements error.
func (e *InUseError) Error() string {
	return fmt.Sprintf("in use by %s. Remove it from that host, or choose another address", e.By)
}

// Claim makes sure that the host has all addresses. If ctx is cancelled, Claim adds nothing from then on. After an error the caller calls Release.
func (k *Keeper) Claim(ctx context.Context, holder any, wanted []process.Address) error {
	return k.claim(ctx, holder, wanted, examine)
}

// Take is Claim without a probe, for addresses whose former host has lost the right to them.
func (k *Keeper) Take(ctx context.Context, holder any, wanted []process.Address) error {
	return k.claim(ctx, holder, wanted, findLink)
}

func (k *Keeper) claim(
	ctx context.Context, holder any, wanted []process.Address, examine func(process.Address) (*link, error),
) error {
	k.mu.Lock()
	if ctx.Err() == nil { // another holder must not remove an address that is there already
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

// examine finds the interface for an address and probes its network. It returns nil if the host has the address.
func examine(a process.Address) (*link, error) {
	l, err := findLink(a)
	if l == nil {
		return nil, err
	}
	owner, err := l.probe()
	if owner == nil {
		return l, err
	}
	l, err = findLink(a)
	if l == nil { // another program has added it meanwhile, and a second interface of this host has answered
		return nil, err
	}
	return nil, &InUseError{IP: a.IP, By: owner}
}

// addAll adds the addresses that have a link, unless the examination of one has failed.
func (k *Keeper) addAll(ctx context.Context, wanted []process.Address, links []*link, failed []error) error {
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

// add records an address first, so the next daemon knows it whenever this one is killed. mu is held.
func (k *Keeper) add(l *link) error {
	if still, err := findLink(l.Address); still == nil { // it was added during the probe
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

func (k *Keeper) setAdded(added []process.Address) {
	k.added = added
	k.record(added)
}

// Resume registers the addresses that a process had under an earlier daemon or image.
func (k *Keeper) Resume(holder any, held []process.Address) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.holders[holder] = held
}

// Release removes the addresses of a holder that no other holder needs.
func (k *Keeper) Release(holder any) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.holders, holder)
	k.removeUnused()
}

// RemoveUnused removes the added addresses that have no holder. Call it after the last Resume.
func (k *Keeper) RemoveUnused() { k.Release(nil) }

// RemoveAll removes all added addresses, even those of a holder that hangs.
func (k *Keeper) RemoveAll() {
	k.mu.Lock()
	defer k.mu.Unlock()
	clear(k.holders)
	k.removeUnused()
}

// removeUnused keeps an address in the list if the kernel refuses, so the next call tries again. mu is held.
func (k *Keeper) removeUnused() {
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

// Added returns the addresses that the daemon has added, for NewKeeper. The caller must not change the list.
func (k *Keeper) Added() []process.Address {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.added
}

func without(all []process.Address, ip string) []process.Address {
	return slices.DeleteFunc(slices.Clone(all), func(a process.Address) bool { return a.IP == ip })
}
