package auditlog

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/supvisors/supvisors/internal/state/history/auditchain"
)

// Key is the key pair with which a node signs its audit log.
type Key struct {
	private crypto.Signer
	// Public is the public key in PKIX DER form, encoded in base64.
	Public string
}

// OpenKey reads a PEM-encoded private key. If the file does not exist, OpenKey generates a key and saves it
// there.
func OpenKey(path string) (*Key, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		data, err = makeKey(path)
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(data)
	if block == nil {
		return nil, fmt.Errorf("cannot load the signing key of the audit trail: %s has no key in PEM format", path)
	}
	var private any
	if block.Type == "EC PRIVATE KEY" {
		private, err = x509.ParseECPrivateKey(block.Bytes)
	} else {
		private, err = x509.ParsePKCS8PrivateKey(block.Bytes)
	}
	signer, ok := private.(crypto.Signer)
	if err != nil || !ok {
		return nil, fmt.Errorf("%s has no key that can sign the audit trail: %w", path, err)
	}
	public, err := x509.MarshalPKIXPublicKey(signer.Public())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &Key{private: signer, Public: base64.StdEncoding.EncodeToString(public)}, nil
}

func makeKey(path string) ([]byte, error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, err
	}
	data := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	return data, os.WriteFile(path, data, 0o600)
}

// seal signs r and stores the signature and the public key in r.Args.
func (k *Key) seal(r *auditchain.Record) error {
	message, hash := r.SignedData(), crypto.SHA256
	if _, isEd25519 := k.private.(ed25519.PrivateKey); isEd25519 {
		hash = 0
	} else {
		sum := sha256.Sum256(message)
		message = sum[:]
	}
	signature, err := k.private.Sign(rand.Reader, message, hash)
	if err != nil {
		return err
	}
	r.Args, err = json.Marshal([]string{base64.StdEncoding.EncodeToString(signature), k.Public})
	return err
}
