package enroll

import (
	"context"
	"crypto/tls"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// probeTimeout limits the check whether an existing node is running. The joining host waits during the check.
const probeTimeout = time.Second

// checkNames returns an error if a newcomer would take the nick of another node, or the identifier of a node that runs.
// It may take the identifier of a node that is down, whose certificate is then revoked.
func (m *Manager) checkNames(ctx context.Context, newcomer certs.Member) error {
	self := m.self()
	if self.Identifier == newcomer.Identifier {
		return fmt.Errorf("%s, the node that gave the token, has the identifier %s too: %s",
			self.Nick, self.Identifier, identifierHint)
	}
	for key, known := range m.Shared().Nodes {
		isRunning := key == m.Node.Key() || m.isRunning(known.Identifier)
		switch {
		case known.Identifier == newcomer.Identifier:
			// A node that has just started or is partitioned does not appear as running, so it is probed
			// directly. No probe is needed if the newcomer has that node's address, because it can then only
			// replace itself.
			if isRunning || known.Address != newcomer.Address && m.respondsWithKey(ctx, known.Address, key) {
				return fmt.Errorf("%s runs and has the identifier %s: %s; to replace that node instead, "+
					"stop it or revoke it first",
					known.Nick, known.Identifier, identifierHint)
			}
		case known.Nick == newcomer.Nick && isRunning:
			return fmt.Errorf("the cluster has a node %s already, %s, which is running: %s",
				known.Nick, known.Identifier, nickHint)
		case known.Nick == newcomer.Nick:
			return fmt.Errorf("the cluster has a node %s already, %s: %s, or revoke that node if it is gone for good",
				known.Nick, known.Identifier, nickHint)
		}
	}
	return nil
}

// The flags of join never override a file, and the files of a cloned host set both its name and its port.
const (
	identifierHint = "a new node needs another host name or another port= in [inet_http_server], and another identifier= " +
		"in [supervisord] (--port and --name work only if no file sets these options)"
	nickHint = "give this host another identifier= in [supervisord] (--name works only if no file sets that option)"
)

// A ConflictError is a refusal with the HTTP status 409. If [Join] returns it, another node already has the
// nick or the identifier of this host.
type ConflictError struct{ error }

// respondsWithKey reports whether the node with the given key accepts a connection at address.
func (m *Manager) respondsWithKey(ctx context.Context, address, key string) bool {
	ctx, cancel := transit.WithTimeout(ctx, probeTimeout)
	defer cancel()
	dialer := tls.Dialer{Config: m.Node.Client()}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	return certs.KeyOf(conn.(*tls.Conn).ConnectionState().PeerCertificates[0]) == key
}
