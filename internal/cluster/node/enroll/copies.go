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
		"give it its own identifier= in [supervisord], run supvisors join here with a new token, then restart the daemon",
		e.Of.Nick, e.Of.Address)
}

// ExclusionReason returns [certs.ErrRemoved], [certs.ErrRevoked] or a [*CopyError] if this node may not take part in its
// cluster, and nil otherwise.
func (m *Manager) ExclusionReason() error {
	if m.IsRemovedForGood() {
		return certs.ErrRemoved
	}
	if m.Node.Revoked(m.Node.Key()) {
		return certs.ErrRevoked
	}
	if original := m.copyOf.Load(); original != nil {
		return &CopyError{Of: *original}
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
// m.claimMu.
func (m *Manager) markAsCopy(original certs.Member) error {
	m.copyOf.Store(&original)
	err := m.ExclusionReason()
	m.log.Error("this node does not participate in its cluster: " + err.Error())
	record := copyRecord{Key: m.Node.Key(), Identifier: m.self().Identifier, Of: original}
	if err := m.folder.Save(copyFile, record); err != nil {
		m.log.Error("cannot save that this host is a copy of another node: check the state folder", "error", err)
	}
	m.mu.Lock()
	m.changed(m.Shared())
	m.mu.Unlock()
	m.announce()
	return err
}

// loadCopyRecord reports whether an earlier run marked this host as a copy, with the same key and identifier.
// If so, it excludes this node again. The caller must hold m.mu.
func (m *Manager) loadCopyRecord() bool {
	var record copyRecord
	if m.folder.Load(copyFile, &record) != nil || record.Key != m.Node.Key() ||
		record.Identifier != m.self().Identifier {
		return false
	}
	m.copyOf.Store(&record.Of)
	m.log.Error("this node does not participate in its cluster: " + m.ExclusionReason().Error())
	m.announce()
	return true
}

// announceCopy notifies all nodes that this host is a copy, so that they can warn the operator.
func (m *Manager) announceCopy(ctx context.Context, original certs.Member) {
	var all sync.WaitGroup
	for _, member := range append(m.Others(), original) {
		all.Go(func() {
			if _, err := post(ctx, m.Node.Client(), member.Address, Path, message{Copy: m.me.Load()}); err != nil {
				m.log.Debug("cannot notify a node that this host is a copy", "node", member.Nick, "error", err)
			}
		})
	}
	all.Wait()
}

// maxCopies is the maximum number of cloned hosts that a node remembers.
const maxCopies = 100

// recordCopy records that host is a copy of the node with the given key, and logs a warning once.
func (m *Manager) recordCopy(host certs.Member, key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	original := m.Shared().Nodes[key]
	if _, known := m.copies[host.Identifier]; known || len(m.copies) >= maxCopies {
		return
	}
	m.copies[host.Identifier] = knownCopy{host: host, of: original}
	m.log.Warn(fmt.Sprintf("host is refused: it is a copy of %s; to make it a node of its own, run supvisors join there", original.Nick),
		"host", host.Nick, "address", host.Address)
}

// knownCopy pairs a cloned host with the node that it was copied from.
type knownCopy struct{ host, of certs.Member }

// rejectCopyName returns an error if name refers to a cloned host. Revoking that name would also lock out the
// original node, which has the same key.
func (m *Manager) rejectCopyName(name string, s certs.Shared) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.copies {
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
