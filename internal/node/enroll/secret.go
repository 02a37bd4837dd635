package enroll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// lastWords is how long what was sent with the former secret may be under way.
const lastWords = 500 * time.Millisecond

// dismissTimeout is how long a node may take to hear that it is revoked.
const dismissTimeout = 300 * time.Millisecond

// mostFormer is how many secrets of earlier attempts are understood beside the next one.
const mostFormer = 3

// The ways in which a change is refused.
var (
	ErrUnknown = errors.New("no node has that name")
	ErrSelf    = errors.New("this is the node that was asked: ask another one")
	errTurning = errors.New("another node changes the secret at the moment")
)

// Revoke refuses a node for ever, by its nick or identifier, tells the others, and changes the secret that it knows. An error of the last step leaves it
// refused.
func (k *Keeper) Revoke(ctx context.Context, name string, running map[string]bool) error {
	revoke := func(s certs.Shared) (certs.Shared, error) {
		keys := s.Find(name)
		if len(keys) == 0 {
			return s, ErrUnknown
		}
		if slices.Contains(keys, k.Node.Key()) {
			return s, ErrSelf
		}
		for _, key := range keys {
			s = s.Revoke(key, s.Nodes[key])
		}
		return s, nil
	}
	s := k.Shared()
	if err := k.isCopy(name, s); err != nil {
		return err
	}
	after, err := revoke(s)
	if err != nil {
		return err
	}
	for _, key := range s.Find(name) {
		delete(running, s.Nodes[key].Identifier)
		k.dismiss(ctx, s.Nodes[key].Address, after)
	}
	if err := k.update(revoke); err != nil {
		return err
	}
	k.meetAll(ctx, k.runners(running))
	if err := k.Rotate(ctx, running); err != nil {
		return fmt.Errorf("%s is revoked, but the secret of gossip is as it was; supervisorctl rotate-secret changes it: %w", name, err)
	}
	return nil
}

// dismiss tells a node that it is about to be revoked, so that it does not take the others for lost. It is not waited for long: it may not be there, or
// not be what it was.
func (k *Keeper) dismiss(ctx context.Context, address string, after certs.Shared) {
	ctx, cancel := context.WithTimeout(ctx, dismissTimeout)
	defer cancel()
	if _, err := post(ctx, k.Node.Client(), address, Path, message{Shared: &after}); err != nil {
		k.log.Info("node is revoked without a word", "address", address, "error", err)
	}
}

// Rotate changes the secret of gossip: all nodes that run understand the next one before any of them uses it, and use it before the former one is given up.
// A node that is down gets it when it returns. running has the identifiers of the running nodes.
func (k *Keeper) Rotate(ctx context.Context, running map[string]bool) error {
	select {
	case k.turning <- struct{}{}:
		defer func() { <-k.turning }()
	default:
		return errTurning
	}
	next := certs.NewSecret()
	steps := []func(list []string) []string{
		func(list []string) []string { return append(slices.Clone(list[:min(len(list), mostFormer)]), next) },
		func(list []string) []string {
			return append([]string{next}, slices.DeleteFunc(slices.Clone(list), func(s string) bool { return s == next })...)
		},
		func([]string) []string { return []string{next} },
	}
	before := k.Shared().Secrets.List
	for i, step := range steps {
		err := k.update(func(s certs.Shared) (certs.Shared, error) {
			if i > 0 && !slices.Contains(s.Secrets.List, next) {
				return s, errTurning
			}
			return s.WithSecrets(step(s.Secrets.List)...), nil
		})
		if err != nil {
			return err
		}
		if missing := k.spread(ctx, running); missing != nil {
			if i == 0 {
				err = k.update(func(s certs.Shared) (certs.Shared, error) { return s.WithSecrets(before...), nil })
				k.announce()
			}
			return errors.Join(missing, err)
		}
		if i == 1 {
			select {
			case <-time.After(lastWords):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return nil
}

// runners returns the nodes with these identifiers, but for this one.
func (k *Keeper) runners(running map[string]bool) []certs.Member {
	return slices.DeleteFunc(k.Others(), func(m certs.Member) bool { return !running[m.Identifier] })
}

// spread tells all nodes that run what is known. The error names those that did not hear it.
func (k *Keeper) spread(ctx context.Context, running map[string]bool) error {
	members := k.runners(running)
	failed := k.meetAll(ctx, members)
	var names []string
	for _, m := range members {
		if failed[m.Identifier] != nil {
			names = append(names, fmt.Sprintf("%s (%v)", m.Nick, failed[m.Identifier]))
		}
	}
	if names != nil {
		return fmt.Errorf("not told: %s", strings.Join(names, ", "))
	}
	return nil
}
