package certs

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"
)

// The files of a node, in its state folder.
const (
	AuthorityCert = "ca.crt"
	AuthorityKey  = "ca.key"
	NodeCert      = "node.crt"
	NodeKey       = "node.key"
	SharedFile    = "cluster.json"
)

// StreamProtocol and PacketProtocol are the kinds of gossip connections, as TLS names protocols (ALPN).
const (
	StreamProtocol = "supvisors-stream"
	PacketProtocol = "supvisors-packets"
)

// The ways in which a certificate is refused.
var (
	ErrNone    = errors.New("the caller has shown no certificate of the cluster")
	ErrEnded   = errors.New("the certificate of the caller has ended")
	ErrRevoked = errors.New("the node was revoked: supvisors join brings it back")
	ErrOther   = errors.New("the other node was revoked") // the caller reports this about the node that it called
)

// Node is the certificate of a node, and how it checks those of others. It may be used by any number of goroutines.
type Node struct {
	// Revoked tells whether the node with a key is refused. To be set before first use.
	Revoked func(key string) bool

	ca     *x509.Certificate
	pool   *x509.CertPool
	signer crypto.Signer
	key    string
	cert   atomic.Pointer[tls.Certificate]
}

// NewNode returns the node of a certificate, its key and its authority, in PEM.
func NewNode(ca, cert, key []byte) (*Node, error) {
	n := &Node{Revoked: func(string) bool { return false }, pool: x509.NewCertPool()}
	var err error
	if n.ca, err = parseCert(ca); err != nil {
		return nil, fmt.Errorf("%s: %w", AuthorityCert, err)
	}
	n.pool.AddCert(n.ca)
	if n.signer, err = parseKey(key); err != nil {
		return nil, fmt.Errorf("%s: %w", NodeKey, err)
	}
	if err = n.Use(cert); err != nil {
		return nil, err
	}
	n.key = KeyOf(n.cert.Load().Leaf)
	return n, nil
}

// Use takes a certificate for the key of the node: connections that begin from now on show it. It also accepts an expired certificate, so that the daemon
// can load it at the start. Other nodes refuse it.
func (n *Node) Use(cert []byte) error {
	leaf, err := parseCert(cert)
	if err != nil {
		return fmt.Errorf("%s: %w", NodeCert, err)
	}
	if err = leaf.CheckSignatureFrom(n.ca); err != nil {
		return fmt.Errorf("%s is not of the authority in %s: %w", NodeCert, AuthorityCert, err)
	}
	if public, ok := n.signer.Public().(interface{ Equal(crypto.PublicKey) bool }); !ok || !public.Equal(leaf.PublicKey) {
		return fmt.Errorf("%s is not the key of %s", NodeKey, NodeCert)
	}
	// a host that joins knows the authority by its fingerprint alone, so it is shown too
	n.cert.Store(&tls.Certificate{Certificate: [][]byte{leaf.Raw, n.ca.Raw}, PrivateKey: n.signer, Leaf: leaf})
	return nil
}

// Key is by what the node is known.
func (n *Node) Key() string { return n.key }

// Nick is the name in the certificate.
func (n *Node) Nick() string { return n.cert.Load().Leaf.Subject.CommonName }

// Names reports whether the certificate was made for a host of that name. It keeps its names when it is renewed.
func (n *Node) Names(m Member) bool {
	leaf := n.cert.Load().Leaf
	host, _, err := net.SplitHostPort(m.Identifier)
	return err == nil && leaf.Subject.CommonName == m.Nick && slices.Contains(hostsOf(leaf), host)
}

// Fingerprint returns the fingerprint of the authority.
func (n *Node) Fingerprint() string { return fingerprint(n.ca.Raw) }

// Authority is the certificate of the authority, in PEM.
func (n *Node) Authority() []byte { return encodeCert(n.ca.Raw) }

// Lifetime is for how long the certificate was made, and End until when it holds.
func (n *Node) Lifetime() time.Duration { return lifetimeOf(n.cert.Load().Leaf) }

// End is until when the certificate holds.
func (n *Node) End() time.Time { return n.cert.Load().Leaf.NotAfter }

func lifetimeOf(cert *x509.Certificate) time.Duration { return cert.NotAfter.Sub(cert.NotBefore) }

// RenewAt is when a third of the life is left.
func (n *Node) RenewAt() time.Time { return n.End().Add(-n.Lifetime() / 3) }

// Request asks for another certificate with the same key and names.
func (n *Node) Request() ([]byte, error) {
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

// Server returns how a port speaks TLS. It takes any certificate of a client, or none: [Node.Peer] decides whether the client is a node, also when it has
// to renew its certificate first.
func (n *Node) Server() *tls.Config {
	return &tls.Config{
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return n.cert.Load(), nil },
		ClientCAs:      n.pool, ClientAuth: tls.RequestClientCert, MinVersion: tls.VersionTLS12,
		NextProtos: []string{"h2", "http/1.1", StreamProtocol, PacketProtocol},
	}
}

// Client returns how the node calls others. It knows them by the authority: the name by which one is called need not be in its certificate.
func (n *Node) Client() *tls.Config {
	return &tls.Config{
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return n.cert.Load(), nil },
		InsecureSkipVerify:   true, // of the name; VerifyConnection checks the rest
		VerifyConnection: func(c tls.ConnectionState) error {
			if err := verify(c, n.pool); err != nil {
				return err
			}
			if n.Revoked(KeyOf(c.PeerCertificates[0])) {
				return ErrOther
			}
			return nil
		},
		MinVersion: tls.VersionTLS13,
	}
}

// Peer returns the certificate of the node that a connection comes from. With ErrEnded, there is one too: the node may ask for another one, and for
// nothing else.
func (n *Node) Peer(c *tls.ConnectionState) (*x509.Certificate, error) {
	if c == nil || len(c.PeerCertificates) == 0 {
		return nil, ErrNone
	}
	leaf := c.PeerCertificates[0]
	now := time.Now()
	o := x509.VerifyOptions{Roots: n.pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, CurrentTime: now}
	ended := now.After(leaf.NotAfter) // the connection may be older than that
	if ended {
		o.CurrentTime = leaf.NotAfter
	}
	if _, err := leaf.Verify(o); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNone, err)
	}
	switch {
	case n.Revoked(KeyOf(leaf)):
		return nil, ErrRevoked
	case ended:
		return leaf, ErrEnded
	}
	return leaf, nil
}

// verify checks the certificate of a server against authorities.
func verify(c tls.ConnectionState, pool *x509.CertPool) error {
	_, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	return err
}

// Joining returns how a host that has a token calls the node that gave it: the certificate must be of the authority with the fingerprint of the token.
func (t Token) Joining() *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection checks all
		VerifyConnection: func(c tls.ConnectionState) error {
			ca := c.PeerCertificates[len(c.PeerCertificates)-1]
			if fingerprint(ca.Raw) != t.CA {
				return fmt.Errorf("%s is of another cluster than the join token: its authority has another fingerprint", t.Address)
			}
			pool := x509.NewCertPool()
			pool.AddCert(ca)
			return verify(c, pool)
		},
		MinVersion: tls.VersionTLS13,
	}
}
