package proxy

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

var (
	errUnknownKey = errors.New("cannot authenticate the ingress of another node: the key of the other " +
		"ingress is unknown")
	errNoKey = errors.New("this ingress has no key with which to authenticate itself to other nodes")
)

// credentials are the parsed keys and certificates of a table. They are immutable.
type credentials struct {
	byName   map[string]*tls.Certificate
	byPEM    map[string]*tls.Certificate // saves parsing them again for the next table
	identity *tls.Certificate            // for hops; nil without a key
	peerKeys map[string]bool
	// secureNames has all names and wildcards of the table. It is true for those that ask for HTTPS or have a
	// challenge, with or without a certificate.
	secureNames map[string]bool
}

// newCredentials returns the usable credentials of a table, and an error for the others.
func newCredentials(table route.Table, previous *credentials) (*credentials, error) {
	c := &credentials{
		byName:      map[string]*tls.Certificate{},
		byPEM:       map[string]*tls.Certificate{},
		peerKeys:    map[string]bool{},
		secureNames: map[string]bool{},
	}
	var errs []error
	for _, item := range table.Certificates {
		certificate := previous.byPEM[item.PEM]
		if certificate == nil {
			parsed, err := tls.X509KeyPair([]byte(item.PEM), []byte(item.PEM))
			if err != nil {
				errs = append(errs, fmt.Errorf("cannot load the "+
					"certificate of %s: %w", strings.Join(item.Names, ", "), err))
				continue
			}
			certificate = &parsed
		}
		c.byPEM[item.PEM] = certificate
		for _, name := range item.Names {
			if c.byName[name] == nil {
				c.byName[name] = certificate
			}
		}
	}
	for _, name := range table.ReservedNames() {
		c.secureNames[name] = false
	}
	for _, program := range table.Programs {
		for _, e := range program.AllEntries() {
			c.secureNames[e.Name] = c.secureNames[e.Name] || !e.IsPlain
		}
	}
	for _, challenge := range table.Challenges {
		c.secureNames[challenge.Name] = true
	}
	for _, peer := range table.Peers {
		c.peerKeys[string(peer.Key)] = true
	}
	if len(table.Key) > 0 {
		var err error
		c.identity, err = newIdentity(table.Key)
		errs = append(errs, err)
	}
	return c, errors.Join(errs...)
}

// siteOf returns the name or the wildcard whose certificate applies to a handshake.
func (c *credentials) siteOf(hello *tls.ClientHelloInfo) string {
	return domain.Match(c.secureNames, normalizeName(hello.ServerName))
}

// newIdentity wraps a key in a certificate, because TLS needs one. Peers compare only the key, so neither names nor
// clocks matter.
func newIdentity(key ed25519.PrivateKey) (*tls.Certificate, error) {
	if len(key) != ed25519.PrivateKeySize {
		return nil, fmt.Errorf("cannot set up TLS between nodes: the key of the ingress has %d "+
			"bytes, not %d", len(key), ed25519.PrivateKeySize)
	}
	template := &x509.Certificate{}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("cannot sign the key of the ingress for TLS between nodes: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

// TLSConfig returns the configuration of the HTTPS port. It follows the table.
func (p *Proxy) TLSConfig() *tls.Config {
	config := newServerConfig()
	config.GetConfigForClient = p.selfSignedFor
	config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		// Without a certificate, the client gets the alert "unrecognized name".
		c := p.credentials.Load()
		return c.byName[c.siteOf(hello)], nil
	}
	return config
}

func newServerConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
}

// HopTLSConfig returns the configuration for connections from peers, after their listener.HopByte. Each handshake
// uses the current route table.
func (p *Proxy) HopTLSConfig() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             hopProtocols,
		SessionTicketsDisabled: true,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return p.identity() },
		ClientAuth:             tls.RequireAnyClientCert,
		VerifyConnection:       p.verifyPeer,
	}
}

func (p *Proxy) hopClientConfig(peerKey ed25519.PublicKey) *tls.Config {
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		NextProtos:           hopProtocols,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return p.identity() },
		InsecureSkipVerify:   true, // VerifyConnection pins the key instead of checking a chain.
		VerifyConnection: func(state tls.ConnectionState) error {
			if key, ok := presentedKey(state); !ok || !key.Equal(peerKey) {
				return errUnknownKey
			}
			return nil
		},
	}
}

func (p *Proxy) identity() (*tls.Certificate, error) {
	if identity := p.credentials.Load().identity; identity != nil {
		return identity, nil
	}
	return nil, errNoKey
}

func (p *Proxy) verifyPeer(state tls.ConnectionState) error {
	if key, ok := presentedKey(state); !ok || !p.credentials.Load().peerKeys[string(key)] {
		return errUnknownKey
	}
	return nil
}

func presentedKey(state tls.ConnectionState) (key ed25519.PublicKey, ok bool) {
	if len(state.PeerCertificates) > 0 {
		key, ok = state.PeerCertificates[0].PublicKey.(ed25519.PublicKey)
	}
	return key, ok
}
