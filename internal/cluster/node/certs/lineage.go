package certs

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// An authority that replaces another one records its lineage in its subject. The serial number is its generation, and
// the organizational unit is its origin: the fingerprint of the cluster's first authority, whose subject has neither.

// successorSubject returns the lineage of an authority that replaces ca.
func successorSubject(ca *x509.Certificate) pkix.Name {
	return pkix.Name{SerialNumber: strconv.Itoa(generationOf(ca.Subject) + 1), OrganizationalUnit: []string{originOf(ca)}}
}

func generationOf(authority pkix.Name) int {
	generation, _ := strconv.Atoi(authority.SerialNumber) // The first authority has generation 0.
	return generation
}

func originOf(ca *x509.Certificate) string {
	if units := ca.Subject.OrganizationalUnit; len(units) > 0 {
		return units[0]
	}
	return fingerprint(ca.Raw)
}

// compareAuthorities orders the authorities of a cluster from old to new. All nodes break ties in the same way.
func compareAuthorities(a, b *x509.Certificate) int {
	return cmp.Or(cmp.Compare(generationOf(a.Subject), generationOf(b.Subject)), bytes.Compare(a.Raw, b.Raw))
}

// Bundle is the content of ca.crt: the authorities that a node trusts, from old to new. It is never empty, and has
// more than one authority only during a rotation.
type Bundle []*x509.Certificate

// ParseBundle decodes certificates in PEM.
func ParseBundle(data []byte) (Bundle, error) {
	var b Bundle
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		ca, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		b = append(b, ca)
	}
	if len(b) == 0 {
		return nil, errors.New("it holds no certificate in PEM format")
	}
	slices.SortFunc(b, compareAuthorities)
	return b, nil
}

// ReadBundle reads ca.crt in dir.
func ReadBundle(dir string) (Bundle, error) {
	path := filepath.Join(dir, AuthorityCert)
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	b, err := ParseBundle(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

// PEM encodes the bundle.
func (b Bundle) PEM() (data []byte) {
	for _, ca := range b {
		data = append(data, encodeCert(ca.Raw)...)
	}
	return data
}

// Fingerprint returns the fingerprint of the newest authority.
func (b Bundle) Fingerprint() string { return fingerprint(b.newest().Raw) }

// Origin returns the fingerprint of the cluster's first authority, which identifies the cluster across rotations.
func (b Bundle) Origin() string { return originOf(b.newest()) }

// Precedes reports whether the newest authority of b is older than the newest authority of other.
func (b Bundle) Precedes(other Bundle) bool {
	return compareAuthorities(b.newest(), other.newest()) < 0
}

// PrecedesIssuerOf reports whether leaf claims to be from a later generation of authorities than b.
func (b Bundle) PrecedesIssuerOf(leaf *x509.Certificate) bool {
	return generationOf(b.newest().Subject) < generationOf(leaf.Issuer)
}

// NewSuccessor is like [NewAuthority], but the result belongs to the same cluster as b, and is newer.
func (b Bundle) NewSuccessor() (a *Authority, cert, key []byte, err error) {
	return newAuthority(successorSubject(b.newest()))
}

func (b Bundle) newest() *x509.Certificate { return b[len(b)-1] }

// issuerOf returns the authority that has signed leaf, or nil.
func (b Bundle) issuerOf(leaf *x509.Certificate) *x509.Certificate {
	for _, ca := range b {
		if bytes.Equal(leaf.RawIssuer, ca.RawSubject) && leaf.CheckSignatureFrom(ca) == nil {
			return ca
		}
	}
	return nil
}

func (b Bundle) pool() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, ca := range b {
		pool.AddCert(ca)
	}
	return pool
}
