package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
)

// ErrSuperseded means that a change would take a node back to an older authority.
var ErrSuperseded = errors.New("another rotation has installed a newer authority: " +
	"rotate-authority was run again in the meantime")

// trust is an immutable snapshot of the authorities of a [Node].
type trust struct {
	bundle Bundle
	// issuer is the authority in bundle that has signed the node's certificate.
	issuer *x509.Certificate
	// retired has the authorities that were dropped since the daemon started, and renewed has the keys of the nodes that
	// took part in the last rotation. The open connections of those nodes still have their old certificates.
	retired Bundle
	renewed []string
}

// isRetired reports whether leaf is the former certificate of a node that took part in the last rotation.
func (t *trust) isRetired(leaf *x509.Certificate) bool {
	return t.retired.issuerOf(leaf) != nil && slices.Contains(t.renewed, KeyOf(leaf))
}

// rootsFor returns the authorities that may have signed the client certificate of an open connection.
func (t *trust) rootsFor(leaf *x509.Certificate) *x509.CertPool {
	if t.isRetired(leaf) {
		return t.retired.pool()
	}
	return t.bundle.pool()
}

// refuseRetired keeps a new connection from using a certificate that only open connections may still have.
func (n *Node) refuseRetired(c tls.ConnectionState) error {
	if len(c.PeerCertificates) > 0 && n.trust.Load().isRetired(c.PeerCertificates[0]) {
		return errors.New("the authority of the caller's certificate was replaced by rotate-authority: " +
			"run supvisors join on the calling node with a new token")
	}
	return nil
}

// Bundle returns the authorities that the node trusts. The caller must not modify the result.
func (n *Node) Bundle() Bundle { return n.trust.Load().bundle }

// IsRotating reports whether a rotation of the authority has begun on this node and has not finished.
func (n *Node) IsRotating() bool { return len(n.Bundle()) > 1 }

// AddAuthority makes the node also trust the newest authority of next, which must be newer than all that it trusts.
func (n *Node) AddAuthority(next Bundle) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	t := *n.trust.Load()
	switch {
	case next.Origin() != t.bundle.Origin():
		return errors.New("the new certificate authority is refused: the authority belongs to another cluster")
	case !t.bundle.Precedes(next):
		return ErrSuperseded
	}
	t.bundle = append(slices.Clone(t.bundle), next.newest())
	n.trust.Store(&t)
	return nil
}

// DropOldAuthorities makes the node trust only its newest authority. The nodes with the keys in renewed keep their
// open connections.
func (n *Node) DropOldAuthorities(renewed []string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	t := n.trust.Load()
	if t.issuer != t.bundle.newest() {
		return errors.New("cannot drop the old certificate authority, " +
			"because the node has no certificate of the new authority yet")
	}
	n.trust.Store(&trust{
		bundle:  Bundle{t.issuer},
		issuer:  t.issuer,
		retired: slices.Concat(t.retired, t.bundle[:len(t.bundle)-1]),
		renewed: renewed,
	})
	return nil
}

// ClientFor is like [Node.Client], but accepts only the node with the given key, even if its certificate has expired.
func (n *Node) ClientFor(key string) *tls.Config {
	settings := n.Client()
	settings.VerifyConnection = func(c tls.ConnectionState) error {
		switch leaf := c.PeerCertificates[0]; {
		case KeyOf(leaf) != key:
			return errors.New("another host has its address")
		case n.Revoked(key):
			return ErrPeerRevoked
		case n.Bundle().issuerOf(leaf) == nil:
			return errors.New("its certificate is from another authority")
		}
		return nil
	}
	return settings
}
