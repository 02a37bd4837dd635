package enroll

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// inFlightGrace is how long messages that use the old secret may still be in flight during a rotation.
const inFlightGrace = 500 * time.Millisecond

// revocationNoticeTimeout limits the attempt to notify a node that it is being revoked.
const revocationNoticeTimeout = 300 * time.Millisecond

// maxOldSecrets is how many existing secrets stay valid when a rotation adds a new secret. There can be several
// after failed rotations.
const maxOldSecrets = 3

// These errors explain why a revocation or a rotation is rejected.
var (
	ErrUnknown  = errors.New("no node has that name")
	ErrSelf     = errors.New("a node cannot revoke itself: run the command on another node")
	errRotating = errors.New("another node is changing the secret: try again later")
)

// Revoke permanently revokes the node with the given nick or identifier, notifies the running nodes, and
// rotates the gossip secret. If the rotation fails, the node stays revoked. For a node that its removal has revoked,
// Revoke only rotates the secret.
func (m *Manager) Revoke(ctx context.Context, name string, running map[string]bool) error {
	revoke := func(s certs.Shared) (certs.Shared, error) {
		keys := s.Find(name)
		if _, isRemoved := s.FindRemoved(name); len(keys) == 0 && !isRemoved {
			return s, ErrUnknown
		}
		if slices.Contains(keys, m.Node.Key()) {
			return s, ErrSelf
		}
		for _, key := range keys {
			s = s.Revoke(key, s.Nodes[key])
		}
		return s, nil
	}
	s := m.Shared()
	if err := m.rejectCopyName(name, s); err != nil {
		return err
	}
	after, err := revoke(s)
	if err != nil {
		return err
	}
	for _, key := range s.Find(name) {
		delete(running, s.Nodes[key].Identifier)
		m.notifyRevoked(ctx, s.Nodes[key].Address, after)
	}
	// The hosts that a holder has enrolled must be listed before it is revoked, or they would be shut out with it.
	if len(after.RevokedHolders()) > len(s.RevokedHolders()) {
		m.publishHolding()
		m.syncBriefly(ctx, m.selectPeers(running))
	}
	if err := m.update(revoke); err != nil {
		return err
	}
	m.syncAll(ctx, m.selectPeers(running))
	if err := m.Rotate(ctx, running); err != nil {
		return fmt.Errorf(
			"%s is revoked, but the gossip secret is unchanged; supervisorctl rotate-secret changes it: %w", name, err)
	}
	return nil
}

// notifyRevoked notifies a node that it is about to be revoked, so that it does not conclude that its peers
// have failed. The timeout is short because the node may be down or compromised.
func (m *Manager) notifyRevoked(ctx context.Context, address string, after certs.Shared) {
	ctx, cancel := context.WithTimeout(ctx, revocationNoticeTimeout)
	defer cancel()
	if _, err := post(ctx, m.Node.Client(), address, Path, message{Shared: &after}); err != nil {
		m.log.Info("cannot notify the revoked node", "address", address, "error", err)
	}
}

// Rotate replaces the gossip secret in three steps, each of which must reach all running nodes: the nodes
// accept the new secret, then use it, and then drop the old secret. A node that is down receives the secret
// when it returns. The map running holds the identifiers of the running nodes.
func (m *Manager) Rotate(ctx context.Context, running map[string]bool) error {
	select {
	case m.rotationLock <- struct{}{}:
		defer func() { <-m.rotationLock }()
	default:
		return errRotating
	}
	next := certs.NewSecret()
	steps := []func(list []string) []string{
		func(list []string) []string { return append(slices.Clone(list[:min(len(list), maxOldSecrets)]), next) },
		func(list []string) []string {
			others := slices.DeleteFunc(slices.Clone(list), func(s string) bool { return s == next })
			return append([]string{next}, others...)
		},
		func([]string) []string { return []string{next} },
	}
	before := m.Shared().Secrets.List
	for i, step := range steps {
		err := m.update(func(s certs.Shared) (certs.Shared, error) {
			if i > 0 && !slices.Contains(s.Secrets.List, next) {
				return s, errRotating
			}
			return s.WithSecrets(step(s.Secrets.List)...), nil
		})
		if err != nil {
			return err
		}
		if missing := m.syncRunning(ctx, running); missing != nil {
			if i == 0 {
				err = m.update(func(s certs.Shared) (certs.Shared, error) { return s.WithSecrets(before...), nil })
				m.announce()
			}
			return errors.Join(missing, err)
		}
		if i == 1 {
			if !wakeup.Sleep(ctx, inFlightGrace) {
				return ctx.Err()
			}
		}
	}
	return nil
}

// selectPeers returns the members whose identifiers are in running, except this node.
func (m *Manager) selectPeers(running map[string]bool) []certs.Member {
	return slices.DeleteFunc(m.Others(), func(member certs.Member) bool { return !running[member.Identifier] })
}

// syncRunning sends the shared state to all running nodes. The error names the nodes that could not be updated.
func (m *Manager) syncRunning(ctx context.Context, running map[string]bool) error {
	members := m.selectPeers(running)
	failed := m.syncAll(ctx, members)
	var names []string
	for _, member := range members {
		if failed[member.Identifier] != nil {
			names = append(names, fmt.Sprintf("%s (%v)", member.Nick, failed[member.Identifier]))
		}
	}
	if names != nil {
		return fmt.Errorf("could not send the secret to these nodes: %s", strings.Join(names, ", "))
	}
	return nil
}
