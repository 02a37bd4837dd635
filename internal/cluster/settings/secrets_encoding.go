package settings

import (
	"encoding/base64"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// A Cipher protects the values of secrets outside the daemon's memory.
type Cipher interface {
	Seal(value, associatedData []byte) []byte
	Open(sealed, associatedData []byte) ([]byte, error)
}

// Plaintext is the Cipher for files that only the daemon's user can read. It leaves the values as they are.
type Plaintext struct{}

// Seal implements Cipher.
func (Plaintext) Seal(value, _ []byte) []byte { return value }

// Open implements Cipher.
func (Plaintext) Open(sealed, _ []byte) ([]byte, error) { return sealed, nil }

// EncodeSecrets returns a copy of the records whose JSON includes the secrets. Each secret moves to Record.Value, in
// base64, because JSON cannot carry arbitrary bytes.
func EncodeSecrets(records []Record, cipher Cipher) (encoded []Record) {
	for _, r := range records {
		if r.HasSecret() {
			r.Value = base64.StdEncoding.EncodeToString(cipher.Seal([]byte(r.Secret.Reveal()), r.associatedData()))
			r.Secret = ""
		}
		encoded = append(encoded, r)
	}
	return encoded
}

// DecodeSecrets is the inverse of EncodeSecrets. It returns all records that it can decode, and an error that names
// the last one that it cannot.
func DecodeSecrets(records []Record, cipher Cipher) (decoded []Record, failure error) {
	for _, r := range records {
		if r.HasSecret() {
			value, err := base64.StdEncoding.DecodeString(r.Value)
			if err == nil {
				value, err = cipher.Open(value, r.associatedData())
			}
			if err != nil {
				failure = fmt.Errorf("cannot decode the secret %q of %q: %w", r.Name, r.Application, err)
				continue
			}
			r.Value = ""
			r.Secret = secret.String(value)
		}
		decoded = append(decoded, r)
	}
	return decoded, failure
}

// associatedData ties a sealed value to its record, so that the value cannot be moved to another app or name, replayed
// as a later change, or passed off as an admin's.
func (r Record) associatedData() []byte {
	return fmt.Appendf(nil, "%s\x00%s\x00%s\x00%d\x00%s\x00%s", r.Application, r.Kind, r.Name, r.Clock, r.Node, r.By.Role)
}
