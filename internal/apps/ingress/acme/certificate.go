package acme

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/timespec"
)

// maxChainLength limits the work of finding the certificate that fits a key.
const maxChainLength = 16

// Certificate is a chain with its private key. It is immutable.
type Certificate struct {
	Leaf *x509.Certificate
	// PEM holds the chain, with the leaf first, and then the key.
	PEM secret.String
	// isVerified reports whether the chain leads to a root that this node trusts. The result is cached, so the first
	// call must happen before the certificate expires.
	isVerified func() bool
}

// ParseCertificate reads a chain and its key from PEM blocks in any order. The error quotes nothing of the text.
func ParseCertificate(text secret.String) (*Certificate, error) {
	chain, key, err := splitPEM([]byte(text.Reveal()))
	if err != nil {
		return nil, err
	}
	var leaf *x509.Certificate
	for _, c := range chain {
		_, err := tls.X509KeyPair(encodeCertificate(c), key)
		if err == nil && (leaf == nil || c.NotAfter.After(leaf.NotAfter)) {
			leaf = c
		}
	}
	if leaf == nil {
		return nil, errors.New("the private key does not match the certificate: pass the key for which it was issued")
	}
	var sorted []byte
	for _, c := range sortChain(leaf, chain) {
		sorted = append(sorted, encodeCertificate(c)...)
	}
	isVerified := sync.OnceValue(func() bool { return verifyChain(leaf, chain) })
	return &Certificate{Leaf: leaf, PEM: secret.String(append(sorted, key...)), isVerified: isVerified}, nil
}

func verifyChain(leaf *x509.Certificate, chain []*x509.Certificate) bool {
	options := x509.VerifyOptions{
		Intermediates: x509.NewCertPool(),
		CurrentTime:   timespec.Later(time.Now(), leaf.NotBefore),
	}
	for _, c := range chain {
		options.Intermediates.AddCert(c)
	}
	_, err := leaf.Verify(options)
	return err == nil
}

func (c *Certificate) keyPEM() []byte {
	_, key, _ := splitPEM([]byte(c.PEM.Reveal())) // ParseCertificate has checked the text.
	return key
}

// equals reports whether both certificates exist and have the same leaf.
func (c *Certificate) equals(other *Certificate) bool {
	return c != nil && other != nil && c.Leaf.Equal(other.Leaf)
}

// splitPEM returns the certificates and the one private key of a text. It ignores other blocks, such as EC parameters.
func splitPEM(text []byte) (chain []*x509.Certificate, key []byte, err error) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch {
		case block.Type == "CERTIFICATE":
			c, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, nil, fmt.Errorf("certificate %d of the chain is damaged: export it again", len(chain)+1)
			}
			chain = append(chain, c)
		case !strings.HasSuffix(block.Type, "PRIVATE KEY"):
		case block.Type == "ENCRYPTED PRIVATE KEY", block.Headers["DEK-Info"] != "":
			return nil, nil, errors.New("the private key has a passphrase: remove it with openssl pkey")
		case key != nil:
			return nil, nil, errors.New("the value has several private keys: pass one chain with its key")
		default:
			key = pem.EncodeToMemory(block)
		}
	}
	switch {
	case chain == nil:
		return nil, nil, errors.New("the value has no certificate: pass the chain and its key together, as PEM")
	case key == nil:
		return nil, nil, errors.New("the value has no private key: pass the chain and its key together, as PEM")
	case len(chain) > maxChainLength:
		return nil, nil, fmt.Errorf("the value has more than %d certificates: pass only one chain", maxChainLength)
	}
	return chain, key, nil
}

// sortChain puts the leaf first and each issuer after its certificate, as TLS 1.2 requires. It drops duplicates.
func sortChain(leaf *x509.Certificate, all []*x509.Certificate) (sorted []*x509.Certificate) {
	rest := slices.Clone(all)
	for next := leaf; ; {
		sorted = append(sorted, next)
		rest = slices.DeleteFunc(rest, next.Equal)
		if len(rest) == 0 {
			return sorted
		}
		issuer := slices.IndexFunc(rest, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, next.RawIssuer) })
		next = rest[max(issuer, 0)]
	}
}

func encodeCertificate(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

// CheckCertificate returns an error if browsers could not use the chain and the key that a user wants to install.
func CheckCertificate(text secret.String, now time.Time) error {
	const clockTolerance = 5 * time.Minute
	c, err := ParseCertificate(text)
	switch {
	case err != nil:
		return err
	case c.hasExpired(now):
		return fmt.Errorf("the certificate expired on %s: pass a current one", formatTime(c.Leaf.NotAfter))
	case c.Leaf.NotBefore.After(now.Add(clockTolerance)):
		return fmt.Errorf("the certificate is not valid before %s: try again after that time",
			formatTime(c.Leaf.NotBefore))
	case len(c.Leaf.DNSNames) == 0:
		return errors.New("the certificate has no DNS name: list the domains in its subjectAltName")
	}
	return nil
}

// Covers reports whether c, which may be nil, is for a name. Only the same wildcard covers a wildcard.
func (c *Certificate) Covers(name string) bool { return c != nil && c.Leaf.VerifyHostname(name) == nil }

func (c *Certificate) hasExpired(now time.Time) bool { return !now.Before(c.Leaf.NotAfter) }

// lastPart returns when the last nth of the lifetime begins.
func (c *Certificate) lastPart(n int) time.Time {
	return c.Leaf.NotAfter.Add(-c.Leaf.NotAfter.Sub(c.Leaf.NotBefore) / time.Duration(n))
}

func formatTime(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }
