package trust

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"
)

// maxSignature is the maximum size of a base64-encoded signature, in bytes.
const maxSignature = 8 << 10

// ErrUntrusted is wrapped by the error for a file that has no valid signature from a trusted key.
var ErrUntrusted = errors.New("not signed by anyone trusted")

// Verify returns the name of the first file in the store with a key that verifies the signature of data. The
// signature is base64 text, in which white space is ignored. The error wraps ErrUntrusted, and names the
// unreadable files and the files whose key matches but is weak or expired.
func (s *Store) Verify(data, signature []byte) (signer string, err error) {
	raw, err := decodeSignature(signature)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUntrusted, err)
	}
	names, err := s.Names()
	if err != nil {
		return "", fmt.Errorf("%w: %v", ErrUntrusted, err)
	}
	digest, now := sha256.Sum256(data), time.Now()
	var notes []string
	for _, name := range names {
		keys, err := s.readKeys(name)
		// A file that was removed after the directory was listed is skipped silently.
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			notes = append(notes, fmt.Sprintf("%s cannot be used: %v", name, err))
		}
		for _, k := range keys {
			if !k.verifies(raw, data, digest[:]) {
				continue
			}
			reason := k.rejectionReason(now)
			if reason == "" {
				return name, nil
			}
			notes = append(notes, fmt.Sprintf("%s matches the signature, but %s", name, reason))
		}
	}
	if names == nil {
		notes = []string{"no key is trusted"}
	}
	return "", untrusted(notes)
}

func untrusted(notes []string) error {
	if notes == nil {
		return ErrUntrusted
	}
	return fmt.Errorf("%w: %s", ErrUntrusted, strings.Join(notes, "; "))
}

// readKeys returns the keys in the named file of the store.
func (s *Store) readKeys(name string) ([]key, error) {
	data, err := s.Read(name)
	if err != nil {
		return nil, err
	}
	return parse(data)
}

// decodeSignature decodes a base64 signature, ignoring white space.
func decodeSignature(signature []byte) ([]byte, error) {
	if len(signature) > maxSignature {
		return nil, fmt.Errorf("the signature has more than %d bytes", maxSignature)
	}
	raw, err := base64.StdEncoding.Strict().DecodeString(strings.Join(strings.Fields(string(signature)), ""))
	if err != nil {
		return nil, fmt.Errorf("the signature is not base64: %w", err)
	}
	if len(raw) == 0 {
		return nil, errors.New("the signature is empty")
	}
	return raw, nil
}

// ReadSigned returns the content of the file at path after verifying the signature in path.sig. An
// *fs.PathError means that the file itself could not be read. The error wraps ErrUntrusted if the signature is
// missing or invalid.
func (s *Store) ReadSigned(path string) ([]byte, error) {
	data, err := readFile(path, maxSigned, false)
	if err != nil {
		return nil, err
	}
	signature, err := readFile(path+".sig", maxSignature, false)
	// err is not wrapped, so that callers do not mistake a missing signature for a missing file.
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %v", path, ErrUntrusted, err)
	}
	if _, err := s.Verify(data, signature); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return data, nil
}
