package certs

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

const (
	// DefaultLifetime is the default validity period of a node certificate, and MinLifetime is the shortest
	// allowed.
	DefaultLifetime = 90 * 24 * time.Hour
	MinLifetime     = time.Minute
	// authorityLifetime is the validity period of the CA certificate. Only a rotation replaces it.
	authorityLifetime = 20 * 365 * 24 * time.Hour
	// maxBackdate is the most that a certificate is backdated, to tolerate clocks that run behind.
	maxBackdate = time.Hour
	// maxName is the maximum length in bytes of a certificate's common name.
	maxName = 255
)

// ErrNoAuthority means that this node cannot sign certificates, because it does not have the CA key.
var ErrNoAuthority = errors.New("cannot sign certificates: the key of the authority, ca.key, is not on this node")

// Authority is the cluster's certificate authority (CA). It signs the certificates of the nodes.
type Authority struct {
	cert *x509.Certificate
	key  crypto.Signer
}

// NewAuthority creates a certificate authority, and also returns the contents of ca.crt and ca.key.
func NewAuthority() (a *Authority, cert, key []byte, err error) { return newAuthority(pkix.Name{}) }

func newAuthority(subject pkix.Name) (a *Authority, cert, key []byte, err error) {
	subject.CommonName = "Supvisors cluster " + strings.ToLower(rand.Text()[:8])
	signer, key, err := newKey()
	if err != nil {
		return nil, nil, nil, err
	}
	now := time.Now()
	template := &x509.Certificate{
		SerialNumber: nil, // CreateCertificate generates a random serial number.
		Subject:      subject,
		NotBefore:    now.Add(-maxBackdate), NotAfter: now.Add(authorityLifetime),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true,
		KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, signer.Public(), signer)
	if err != nil {
		return nil, nil, nil, fmt.Errorf("cannot create the certificate authority: %w", err)
	}
	parsed, err := x509.ParseCertificate(der)
	return &Authority{cert: parsed, key: signer}, encodeCert(der), key, err
}

// OpenAuthority loads the certificate authority from dir. It returns ErrNoAuthority if dir has no CA key.
func OpenAuthority(dir string) (*Authority, error) {
	key, err := os.ReadFile(dir + "/" + AuthorityKey)
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrNoAuthority
	}
	if err != nil {
		return nil, err
	}
	bundle, err := ReadBundle(dir)
	if err != nil {
		return nil, err
	}
	signer, err := parseKey(key)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", AuthorityKey, err)
	}
	for _, cert := range bundle {
		if public, ok := signer.Public().(*ecdsa.PublicKey); ok && public.Equal(cert.PublicKey) {
			return &Authority{cert: cert, key: signer}, nil
		}
	}
	return nil, fmt.Errorf("%s is not the key of %s", AuthorityKey, AuthorityCert)
}

// Fingerprint returns the fingerprint of the CA certificate.
func (a *Authority) Fingerprint() string { return fingerprint(a.cert.Raw) }

// Sign issues a certificate for a PEM certificate request. The certificate is slightly backdated, lasts for
// lifetime, and is valid for both server and client authentication.
func (a *Authority) Sign(request []byte, lifetime time.Duration) ([]byte, error) {
	r, err := parseRequest(request)
	if err != nil {
		return nil, err
	}
	notBefore := time.Now().Add(-min(lifetime/10, maxBackdate))
	template := &x509.Certificate{
		Subject:  pkix.Name{CommonName: r.Subject.CommonName},
		DNSNames: r.DNSNames, IPAddresses: r.IPAddresses,
		NotBefore: notBefore, NotAfter: notBefore.Add(lifetime), BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, r.PublicKey, a.key)
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	return encodeCert(der), nil
}

// NewRequest generates a private key and a certificate request for a node. The hosts are the DNS names and IP
// addresses at which peers reach the node.
func NewRequest(nick string, hosts []string) (request, key []byte, err error) {
	signer, key, err := newKey()
	if err != nil {
		return nil, nil, err
	}
	request, err = requestWith(signer, nick, hosts)
	return request, key, err
}

// NewKey returns a new private key in PEM.
func NewKey() ([]byte, error) {
	_, key, err := newKey()
	return key, err
}

// RequestFor is like [NewRequest] for an existing key.
func RequestFor(key []byte, nick string, hosts []string) ([]byte, error) {
	signer, err := parseKey(key)
	if err != nil {
		return nil, err
	}
	return requestWith(signer, nick, hosts)
}

func requestWith(signer crypto.Signer, nick string, hosts []string) ([]byte, error) {
	template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: nick}}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if host != "" {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, template, signer)
	if err != nil {
		return nil, fmt.Errorf("ask for a certificate: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), nil
}

// parseRequest parses and validates an untrusted certificate request.
func parseRequest(request []byte) (*x509.CertificateRequest, error) {
	block, _ := pem.Decode(request)
	if block == nil {
		return nil, errors.New("this is not a certificate request")
	}
	r, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("request for a certificate: %w", err)
	}
	if err = r.CheckSignature(); err != nil {
		return nil, fmt.Errorf("request for a certificate: %w", err)
	}
	if _, ok := r.PublicKey.(*ecdsa.PublicKey); !ok {
		return nil, errors.New("invalid request for a certificate: the key is not an ECDSA key")
	}
	if name := r.Subject.CommonName; name == "" || len(name) > maxName {
		return nil, fmt.Errorf("invalid request for a certificate: the name must have 1 to %d bytes", maxName)
	}
	return r, nil
}

// NameOf returns the node name in a certificate request and the fingerprint of its public key.
func NameOf(request []byte) (nick, key string, err error) {
	r, err := parseRequest(request)
	if err != nil {
		return "", "", err
	}
	return r.Subject.CommonName, fingerprint(r.RawSubjectPublicKeyInfo), nil
}

// KeyOf returns the fingerprint of a certificate's public key, which identifies the node.
func KeyOf(cert *x509.Certificate) string { return fingerprint(cert.RawSubjectPublicKeyInfo) }

func fingerprint(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

func newKey() (crypto.Signer, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate a key: %w", err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, nil, fmt.Errorf("generate a key: %w", err)
	}
	return key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// CheckPEM returns an error if data contains no PEM block.
func CheckPEM(data []byte) error {
	if block, _ := pem.Decode(data); block == nil {
		return errors.New("it contains no PEM data (a block that begins with -----BEGIN)")
	}
	return nil
}

func parseKey(data []byte) (crypto.Signer, error) {
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, errors.New("it holds no key in PEM format")
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return nil, errors.New("its key cannot sign certificates, because the key is of the wrong type")
	}
	return signer, nil
}

func encodeCert(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func readCert(path string) (*x509.Certificate, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	cert, err := parseCert(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return cert, nil
}

func parseCert(data []byte) (*x509.Certificate, error) {
	block, _ := pem.Decode(data)
	if block == nil || block.Type != "CERTIFICATE" {
		return nil, errors.New("it holds no certificate in PEM format")
	}
	return x509.ParseCertificate(block.Bytes)
}

// Validity returns the validity period of the certificate in the file at path.
func Validity(path string) (notBefore, end time.Time, err error) {
	cert, err := readCert(path)
	if err != nil {
		return notBefore, end, err
	}
	return cert.NotBefore, cert.NotAfter, nil
}
