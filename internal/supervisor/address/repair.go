package address

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// Repair restores claimed addresses that the host has lost, and announces those whose link has changed. It
// returns the first error. If hasLease is true, it does not probe for conflicts. It stops adding addresses once
// ctx is cancelled.
func (k *Manager) Repair(ctx context.Context, claimed []process.Address, hasLease bool) (first error) {
	find := findAndProbe
	if hasLease {
		find = findLink
	}
	for _, a := range claimed {
		if err := k.repair(ctx, a, find); err != nil {
			first = cmp.Or(first, fmt.Errorf("address %s: %w", a.IP, err))
		}
	}
	return first
}

func (k *Manager) repair(ctx context.Context, a process.Address, find func(process.Address) (*link, error)) error {
	added := k.Added()
	i := slices.IndexFunc(added, func(other process.Address) bool { return other.IP == a.IP })
	if i < 0 {
		l, err := findLink(a)
		if l != nil {
			return errors.New("it was removed, and the daemon had not added it. Add it again, or restart the program")
		}
		return err
	}
	a = added[i] // The watchdog of a lease looks for the address on this interface only.
	l, err := find(a)
	if l != nil {
		err = k.addAgain(ctx, l)
	}
	if err == nil && ctx.Err() == nil {
		k.announce(a, l != nil)
	}
	return err
}

func (k *Manager) addAgain(ctx context.Context, l *link) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	// The address may have been released during the probe.
	if ctx.Err() != nil || !slices.Contains(k.added, l.Address) {
		return ctx.Err()
	}
	k.log.Warn("the host has lost an address, adding it again", "address", l.String())
	return k.add(l)
}

// CheckLinks returns a *LinkError if one of the addresses has no working interface.
func CheckLinks(wanted []process.Address) error {
	for _, a := range wanted {
		if _, err := findLink(a); err != nil {
			return err
		}
	}
	return nil
}
