package trust

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

// minRSA and maxRSA limit the size of RSA keys, in bits. Smaller keys can be broken, and larger keys are too
// slow.
const minRSA, maxRSA = 2048, 16384

// key is one public key from a file in the trust store.
type key struct {
	public      any
	certificate *x509.Certificate // source of the key; nil for a bare public key
}

// parse returns the keys in a PEM file. The file must contain at least one certificate or public key, and no
// other kind of PEM block. Text outside the blocks is ignored.
func parse(data []byte) (keys []key, err error) {
	for {
		var block *pem.Block
		block, data = pem.Decode(data)
		if block == nil {
			break
		}
		k, err := parseBlock(block)
		if err != nil {
			return nil, err
		}
		keys = append(keys, k)
	}
	if keys == nil {
		return nil, errors.New("neither a certificate nor a public key in PEM form")
	}
	return keys, nil
}

func parseBlock(block *pem.Block) (k key, err error) {
	switch block.Type {
	case "CERTIFICATE":
		k.certificate, err = x509.ParseCertificate(block.Bytes)
		if err == nil {
			k.public = k.certificate.PublicKey
		}
	case "PUBLIC KEY":
		k.public, err = x509.ParsePKIXPublicKey(block.Bytes)
	case "RSA PUBLIC KEY":
		k.public, err = x509.ParsePKCS1PublicKey(block.Bytes)
	default:
		err = fmt.Errorf("a PEM block of type %q is neither a certificate nor a public key", block.Type)
	}
	return k, err
}

// verifies reports whether signature is a valid signature of data for this key. digest is the SHA-256 of data.
func (k key) verifies(signature, data, digest []byte) bool {
	switch public := k.public.(type) {
	case *rsa.PublicKey:
		return public.N.BitLen() <= maxRSA && rsa.VerifyPSS(public, crypto.SHA256, digest, signature, nil) == nil
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(public, digest, signature)
	case ed25519.PublicKey:
		return ed25519.Verify(public, data, signature)
	}
	return false // The key type is not supported for signatures.
}

// rejectionReason returns why the key is too weak or outside its validity period, or "" if it may be used.
func (k key) rejectionReason(now time.Time) string {
	if public, ok := k.public.(*rsa.PublicKey); ok && public.N.BitLen() < minRSA {
		return fmt.Sprintf("its RSA key has %d bits only", public.N.BitLen())
	}
	switch {
	case k.certificate == nil:
		return ""
	case now.After(k.certificate.NotAfter):
		return "the certificate has expired at " + k.certificate.NotAfter.UTC().Format(time.RFC3339)
	case now.Before(k.certificate.NotBefore):
		return "the certificate is not valid before " + k.certificate.NotBefore.UTC().Format(time.RFC3339)
	}
	return ""
}
