package certs

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// These are the names of the identity files in a node's state directory.
const (
	AuthorityCert = "ca.crt"
	AuthorityKey  = "ca.key"
	NodeCert      = "node.crt"
	NodeKey       = "node.key"
	SharedFile    = "cluster.json"
)

// StreamProtocol and PacketProtocol are the ALPN protocol names of the two kinds of gossip connections.
const (
	StreamProtocol = "supvisors-stream"
	PacketProtocol = "supvisors-packets"
)

// These errors explain why a certificate is rejected.
var (
	ErrNoCertificate = errors.New("the caller has shown no certificate of the cluster")
	ErrExpired       = errors.New("the certificate of the caller has expired")
	ErrRevoked       = errors.New("the node was revoked: run supvisors join to add it again")
	// ErrPeerRevoked is the error that a client gets when the server's certificate was revoked.
	ErrPeerRevoked = errors.New("the other node was revoked")
)

// Node holds the certificate of this node and verifies the certificates of its peers. It is safe for concurrent
// use.
type Node struct {
	// Revoked reports whether the node with the given key fingerprint was revoked. Set it before first use.
	Revoked func(key string) bool
	// Unlisted is like [Shared.IsUnlisted]. If it is nil, every key that the CA has signed counts as listed.
	Unlisted func(key string) bool

	signer crypto.Signer
	key    string

	// mu serializes changes of cert and trust.
	mu    sync.Mutex
	cert  atomic.Pointer[tls.Certificate]
	trust atomic.Pointer[trust]

	verified chainCache
}

// NewNode returns a Node, given the CA certificate, the node's certificate and its private key in PEM.
func NewNode(ca, cert, key []byte) (*Node, error) {
	n := &Node{Revoked: func(string) bool { return false }}
	bundle, err := ParseBundle(ca)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", AuthorityCert, err)
	}
	n.trust.Store(&trust{bundle: bundle, issuer: bundle[0]})
	n.signer, err = parseKey(key)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", NodeKey, err)
	}
	if err = n.Use(cert); err != nil {
		return nil, err
	}
	n.key = KeyOf(n.cert.Load().Leaf)
	return n, nil
}

// Use installs a certificate for the node's key, which new connections then present. It accepts an expired
// certificate so that the daemon can load it at startup, although other nodes reject it. It returns ErrSuperseded
// if the current certificate is from a newer authority.
func (n *Node) Use(cert []byte) error {
	leaf, err := parseCert(cert)
	if err != nil {
		return fmt.Errorf("%s: %w", NodeCert, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	t := *n.trust.Load()
	issuer := t.bundle.issuerOf(leaf)
	switch {
	case issuer == nil:
		return fmt.Errorf("%s is not signed by the authority in %s", NodeCert, AuthorityCert)
	case compareAuthorities(issuer, t.issuer) < 0:
		return ErrSuperseded
	}
	public, ok := n.signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	if !ok || !public.Equal(leaf.PublicKey) {
		return fmt.Errorf("%s is not the key of %s", NodeKey, NodeCert)
	}
	// The chain includes the CA certificate, because a joining host knows only the CA's fingerprint.
	n.cert.Store(&tls.Certificate{Certificate: [][]byte{leaf.Raw, issuer.Raw}, PrivateKey: n.signer, Leaf: leaf})
	t.issuer = issuer
	n.trust.Store(&t)
	return nil
}

// Key returns the fingerprint of the node's public key, which identifies the node.
func (n *Node) Key() string { return n.key }

// Nick returns the common name in the node's certificate.
func (n *Node) Nick() string { return n.cert.Load().Leaf.Subject.CommonName }

// IsIssuedFor reports whether the certificate contains the nick and the host name of m. Renewal does not change
// the names in a certificate.
func (n *Node) IsIssuedFor(m Member) bool {
	leaf := n.cert.Load().Leaf
	host, _, err := net.SplitHostPort(m.Identifier)
	return err == nil && leaf.Subject.CommonName == m.Nick && slices.Contains(hostsOf(leaf), host)
}

// Fingerprint returns the fingerprint of the authority that has signed the node's certificate.
func (n *Node) Fingerprint() string { return fingerprint(n.trust.Load().issuer.Raw) }

// Authority returns the CA certificate in PEM.
func (n *Node) Authority() []byte { return encodeCert(n.trust.Load().issuer.Raw) }

// Lifetime returns the length of the certificate's validity period.
func (n *Node) Lifetime() time.Duration { return lifetimeOf(n.cert.Load().Leaf) }

// ExpiresAt returns the time at which the certificate expires.
func (n *Node) ExpiresAt() time.Time { return n.cert.Load().Leaf.NotAfter }

func lifetimeOf(cert *x509.Certificate) time.Duration { return cert.NotAfter.Sub(cert.NotBefore) }

// RenewAt returns the time at which a third of the certificate's lifetime remains.
func (n *Node) RenewAt() time.Time { return n.ExpiresAt().Add(-n.Lifetime() / 3) }

// RenewalRequest returns a certificate request with the same key and names as the current certificate.
func (n *Node) RenewalRequest() ([]byte, error) {
	leaf := n.cert.Load().Leaf
	return requestWith(n.signer, leaf.Subject.CommonName, hostsOf(leaf))
}

// hostsOf returns the names and addresses in a certificate.
func hostsOf(cert *x509.Certificate) []string {
	hosts := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

// Server returns the TLS configuration for the daemon's port. The handshake accepts unknown client certificates, or
// none. [Node.Peer] checks the client afterwards, which lets a node with an expired certificate request a
// renewal.
func (n *Node) Server() *tls.Config {
	return &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return n.cert.Load(), nil },
		ClientCAs:      n.Bundle().pool(), ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12,
		NextProtos:       []string{"h2", "http/1.1", StreamProtocol, PacketProtocol},
		VerifyConnection: n.refuseRetired,
	}
}

// Client returns the TLS configuration for connections to peers. It requires a server certificate that the
// cluster's CA has signed and that is not revoked, but does not check the host name.
func (n *Node) Client() *tls.Config {
	return &tls.Config{
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return n.cert.Load(), nil },
		// This skips the host name check. VerifyConnection performs the other checks.
		InsecureSkipVerify: true,
		VerifyConnection: func(c tls.ConnectionState) error {
			err := n.verified.verify(n.trust.Load(), c.PeerCertificates[0], x509.ExtKeyUsageServerAuth, time.Now())
			if err != nil {
				return err
			}
			if n.Revoked(KeyOf(c.PeerCertificates[0])) {
				return ErrPeerRevoked
			}
			if n.isUnlisted(c.PeerCertificates[0]) {
				return ErrUnlisted
			}
			return nil
		},
		MinVersion: tls.VersionTLS13,
	}
}

// Peer verifies and returns the client certificate of a connection. If the certificate has expired, Peer
// returns it together with ErrExpired. Such a client may request a renewal, but nothing else.
func (n *Node) Peer(c *tls.ConnectionState) (*x509.Certificate, error) {
	if c == nil || len(c.PeerCertificates) == 0 {
		return nil, ErrNoCertificate
	}
	return n.checkPeer(c.PeerCertificates[0], time.Now())
}

// IsTrusted reports whether a connection with the owner of a certificate may stay open. It may do so after the
// certificate has expired, because a renewal does not reach open connections.
func (n *Node) IsTrusted(leaf *x509.Certificate) bool {
	at := time.Now()
	if at.Before(leaf.NotBefore) { // A clock that was set back must not disconnect all peers.
		at = leaf.NotBefore
	}
	_, err := n.checkPeer(leaf, at)
	return err == nil || errors.Is(err, ErrExpired)
}

// checkPeer is like [Node.Peer] for a certificate and a time.
func (n *Node) checkPeer(leaf *x509.Certificate, at time.Time) (*x509.Certificate, error) {
	// Expiry is checked on every call, because a connection may outlive its certificate.
	isExpired := at.After(leaf.NotAfter)
	if isExpired {
		at = leaf.NotAfter
	}
	if err := n.verified.verify(n.trust.Load(), leaf, x509.ExtKeyUsageClientAuth, at); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoCertificate, err)
	}
	switch {
	case n.Revoked(KeyOf(leaf)):
		return nil, ErrRevoked
	case n.isUnlisted(leaf):
		return nil, ErrUnlisted
	case isExpired:
		return leaf, ErrExpired
	}
	return leaf, nil
}

// verify checks a server's certificate against the CA certificates in pool.
func verify(c tls.ConnectionState, pool *x509.CertPool) error {
	_, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{
		Roots:     pool,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	return err
}

// ClientTLS returns the TLS configuration with which a joining host connects to the node that issued the token.
// The server's certificate must be signed by the CA whose fingerprint is in the token.
func (t Token) ClientTLS() *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection performs the checks instead.
		VerifyConnection: func(c tls.ConnectionState) error {
			ca := c.PeerCertificates[len(c.PeerCertificates)-1]
			if fingerprint(ca.Raw) != t.CA {
				return fmt.Errorf("%s belongs to another cluster than the join token: "+
					"their certificate authorities differ. If you ran rotate-authority, create a new token",
					t.Address)
			}
			pool := x509.NewCertPool()
			pool.AddCert(ca)
			return verify(c, pool)
		},
		MinVersion: tls.VersionTLS13,
	}
}
