package enroll

import (
	"context"
	"fmt"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// CopyError means that this host is a clone: it has the key of another node that is running, but a different
// name.
type CopyError struct{ Of certs.Member }

func (e *CopyError) Error() string {
	return fmt.Sprintf("this host is a copy of %s at %s, which is running: to make it a node of its own, "+
		"run supvisors join here with a new token, then restart the daemon",
		e.Of.Nick, e.Of.Address)
}

// ExclusionReason returns [certs.ErrRevoked] or a [*CopyError] if this node may not take part in its cluster,
// and nil otherwise.
func (k *Manager) ExclusionReason() error {
	if k.Node.Revoked(k.Node.Key()) {
		return certs.ErrRevoked
	}
	if original := k.copyOf.Load(); original != nil {
		return &CopyError{*original}
	}
	return nil
}

// copyFile records that this host is a copy of another node. It must be on disk because after a power failure
// the copy may start before its original.
const copyFile = "copy.json"

type copyRecord struct {
	// Key is the copied key. The command supvisors join generates a new key, which makes this record obsolete.
	Key        string       `json:"key"`
	Identifier string       `json:"identifier"`
	Of         certs.Member `json:"of"`
}

// markAsCopy excludes this node from the cluster because it is a copy of another node. The caller must hold
// k.claimMu.
func (k *Manager) markAsCopy(original certs.Member) error {
	k.copyOf.Store(&original)
	err := k.ExclusionReason()
	k.log.Error("this node does not participate in its cluster: " + err.Error())
	record := copyRecord{Key: k.Node.Key(), Identifier: k.self().Identifier, Of: original}
	if err := k.folder.Save(copyFile, record); err != nil {
		k.log.Error("cannot save that this host is a copy of another node: check the state folder", "error", err)
	}
	k.mu.Lock()
	k.changed(k.Shared())
	k.mu.Unlock()
	k.announce()
	return err
}

// loadCopyRecord reports whether an earlier run marked this host as a copy, with the same key and identifier.
// If so, it excludes this node again. The caller must hold k.mu.
func (k *Manager) loadCopyRecord() bool {
	var record copyRecord
	if k.folder.Load(copyFile, &record) != nil || record.Key != k.Node.Key() ||
		record.Identifier != k.self().Identifier {
		return false
	}
	k.copyOf.Store(&record.Of)
	k.log.Error("this node does not participate in its cluster: " + k.ExclusionReason().Error())
	k.announce()
	return true
}

// announceCopy notifies all nodes that this host is a copy, so that they can warn the operator.
func (k *Manager) announceCopy(ctx context.Context, original certs.Member) {
	var all sync.WaitGroup
	for _, m := range append(k.Others(), original) {
		all.Go(func() {
			if _, err := post(ctx, k.Node.Client(), m.Address, Path, message{Copy: k.me.Load()}); err != nil {
				k.log.Debug("cannot notify a node that this host is a copy", "node", m.Nick, "error", err)
			}
		})
	}
	all.Wait()
}

// maxCopies is the maximum number of cloned hosts that a node remembers.
const maxCopies = 100

// recordCopy records that host is a copy of the node with the given key, and logs a warning once.
func (k *Manager) recordCopy(host certs.Member, key string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	original := k.Shared().Nodes[key]
	if _, known := k.copies[host.Identifier]; known || len(k.copies) >= maxCopies {
		return
	}
	k.copies[host.Identifier] = knownCopy{host: host, of: original}
	k.log.Warn(fmt.Sprintf("host is refused: it is a copy of %s; to make it a node of its own, run supvisors join there", original.Nick),
		"host", host.Nick, "address", host.Address)
}

// knownCopy pairs a cloned host with the node that it was copied from.
type knownCopy struct{ host, of certs.Member }

// rejectCopyName returns an error if name refers to a cloned host. Revoking that name would also lock out the
// original node, which has the same key.
func (k *Manager) rejectCopyName(name string, s certs.Shared) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.copies {
		switch {
		case c.host.Nick != name && c.host.Identifier != name || len(s.Find(c.host.Identifier)) > 0:
			// This copy has a different name, or has since joined with a key of its own.
		case c.host.Nick == c.of.Nick:
			return fmt.Errorf("%s is also the name of its copy at %s, which is not a node of the cluster; "+
				"to shut out the node, revoke %s", name, c.host.Address, c.of.Identifier)
		default:
			return fmt.Errorf("%s is a copy of %s and not a node of the cluster, so there is nothing to revoke: "+
				"to make it a node of its own, run supvisors join there",
				name, c.of.Nick)
		}
	}
	return nil
}
