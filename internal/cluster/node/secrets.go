package node

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// WithholdsSecrets reports whether the secrets of apps must not travel between this node and its peers.
func (n *Node) WithholdsSecrets() bool {
	return !n.cfg.Core.IsStandalone && !n.cfg.Gossip.Keyring.CanSeal()
}

// EraseSecrets deletes the secrets of a node that has left its cluster, except those for the programs of the given
// applications. It returns when the node has written its settings without them.
func (n *Node) EraseSecrets(ctx context.Context, except []string) error {
	var storeError string
	err := n.runOnDriver(ctx, func(driverCtx context.Context) {
		// The core asks for one write at a time, so an earlier write must end first.
		n.finishSettingsWrite(driverCtx)
		n.step(driverCtx, cluster.LocalErasure{Except: except})
		n.finishSettingsWrite(driverCtx)
		storeError = n.core.DescribeUnsavedSettings()
	})
	if storeError != "" {
		return errors.New(storeError)
	}
	return err
}

// finishSettingsWrite waits for a write of the settings, and passes its result to the core, until no further write follows.
// It blocks the driver, so only a node without peers may call it.
func (n *Node) finishSettingsWrite(driverCtx context.Context) {
	for {
		awaited := n.settingsWritten
		n.awaitSettings()
		n.flushEvents(driverCtx)
		if n.settingsWritten == awaited {
			return
		}
	}
}

// AwaitSecrets waits until the node has the secrets of its connected peers, and isReady accepts its view. isReady may be nil.
func (n *Node) AwaitSecrets(ctx context.Context, isReady func(*cluster.View) bool) error {
	return n.awaitCore(ctx, isReady, func() bool { return !n.core.LacksSecrets() })
}

// AwaitStoredSecrets is like AwaitSecrets, but also waits until the secrets are on disk.
func (n *Node) AwaitStoredSecrets(ctx context.Context, isReady func(*cluster.View) bool) error {
	return n.awaitCore(ctx, isReady, func() bool { return !n.core.LacksSecrets() && n.core.DescribeUnsavedSettings() == "" })
}

// awaitCore waits until isReady, which may be nil, accepts the view and isDone returns true. isDone runs on the driver.
func (n *Node) awaitCore(ctx context.Context, isReady func(*cluster.View) bool, isDone func() bool) error {
	views := n.Watch(1)
	defer views.Close()
	if isReady == nil {
		isReady = func(*cluster.View) bool { return true }
	}
	for {
		select {
		case v := <-views.C:
			if !isReady(v) {
				continue
			}
		case <-ctx.Done():
			return ctx.Err()
		case <-n.done:
			return ErrShuttingDown
		}
		var hasEnded bool
		if err := n.runOnDriver(ctx, func(context.Context) { hasEnded = isReady(n.View()) && isDone() }); err != nil || hasEnded {
			return err
		}
	}
}

// sealSecrets returns a report as the peers may see it. The report may be nil, and is not modified.
func (n *Node) sealSecrets(report *cluster.ReplicaReport) *cluster.ReplicaReport {
	if report == nil {
		return nil
	}
	sealed := *report
	sealed.Ingress = n.sealIngressKey(report.Ingress)
	if n.WithholdsSecrets() {
		sealed.Settings = slices.DeleteFunc(slices.Clone(report.Settings), settings.Record.HasSecret)
	} else {
		sealed.Settings = settings.EncodeSecrets(report.Settings, n.cfg.Gossip.Keyring)
	}
	return &sealed
}

// openSecrets decrypts the secrets in the report of a peer, which may be nil. It drops those that are not authentic.
// The core fetches them again, because it sees their acknowledgments.
func (n *Node) openSecrets(peer string, report *cluster.ReplicaReport) {
	if report == nil {
		return
	}
	n.openIngressKey(peer, report.Ingress)
	var err error
	report.Settings, err = settings.DecodeSecrets(report.Settings, n.cfg.Gossip.Keyring)
	if err != nil {
		n.cfg.Logger.Error("a secret from a peer cannot be read: check that both nodes have the same "+
			"cluster secret", "peer", peer, "error", err)
	}
}
