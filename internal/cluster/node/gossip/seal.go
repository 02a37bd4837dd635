package gossip

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
)

// newSealer returns AES-256-GCM with random nonces and a key that is derived from a cluster secret.
func newSealer(secret string) cipher.AEAD {
	// These calls fail only for invalid key sizes.
	key, _ := hkdf.Key(sha256.New, []byte(secret), nil, "supvisors app secrets", 32)
	block, _ := aes.NewCipher(key)
	sealer, _ := cipher.NewGCMWithRandomNonce(block)
	return sealer
}

// CanSeal reports whether only members of the cluster can read a sealed value in this node's log. That needs a cluster
// secret, or TLS with client certificates. TLS alone is not enough, because any host could follow the log.
func (t *Keyring) CanSeal() bool {
	return t.primaryKeys().hasSecret || t.RequireCert || t.CheckCertificate != nil
}

// Seal encrypts a value for this node's log, and authenticates it together with associatedData.
//
// Nodes with their own certificates rely on TLS and leave the value as it is. Their cluster secret rotates, so an entry
// of the log could outlive its key.
func (t *Keyring) Seal(value, associatedData []byte) []byte {
	if t.CheckCertificate != nil {
		return value
	}
	return t.primaryKeys().sealer.Seal(nil, nil, value, associatedData)
}

// Open is the inverse of Seal.
func (t *Keyring) Open(sealed, associatedData []byte) ([]byte, error) {
	if t.CheckCertificate != nil {
		return sealed, nil
	}
	return t.primaryKeys().sealer.Open(nil, nil, sealed, associatedData)
}
