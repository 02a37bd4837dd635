package enroll

import (
	"context"
	"crypto/tls"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// probeTimeout is how long a node may take to show that it runs. The newcomer waits meanwhile.
const probeTimeout = time.Second

// checkNames returns an error if a newcomer would take the nick of another node, or the identifier of a node that runs.
// It may take the identifier of a node that is down, whose certificate is then revoked.
func (k *Keeper) checkNames(ctx context.Context, newcomer certs.Member) error {
	self := k.self()
	if self.Identifier == newcomer.Identifier {
		return fmt.Errorf("%s, the node that gave the token, has the identifier %s too: %s",
			self.Nick, self.Identifier, identifierRemedy)
	}
	for key, known := range k.Shared().Nodes {
		runs := key == k.Node.Key() || k.running(known.Identifier)
		switch {
		case known.Identifier == newcomer.Identifier:
			// This node does not see one that has just started or is cut off, so it asks. A host that joins again from
			// the address of the node can only replace itself.
			if runs || known.Address != newcomer.Address && k.answersWithKey(ctx, known.Address, key) {
				return fmt.Errorf("%s runs and has the identifier %s: %s; to replace it, stop it or revoke it first",
					known.Nick, known.Identifier, identifierRemedy)
			}
		case known.Nick == newcomer.Nick && runs:
			return fmt.Errorf("the cluster has a node %s already, %s, which runs: %s",
				known.Nick, known.Identifier, nickRemedy)
		case known.Nick == newcomer.Nick:
			return fmt.Errorf("the cluster has a node %s already, %s: %s, or revoke that one",
				known.Nick, known.Identifier, nickRemedy)
		}
	}
	return nil
}

const (
	identifierRemedy = "a new node needs another host name, or another port in [inet_http_server]"
	nickRemedy       = "give this one another identifier= in [supervisord]"
)

// answersWithKey reports whether the node with the given key accepts a connection at address.
func (k *Keeper) answersWithKey(ctx context.Context, address, key string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	dialer := tls.Dialer{Config: k.Node.Client()}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	return certs.KeyOf(conn.(*tls.Conn).ConnectionState().PeerCertificates[0]) == key
}
