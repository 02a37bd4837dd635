package restore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// keepNewerAuthority keeps the certificates and keys of the replaced state if the cluster's authority was rotated after
// the backup. The other nodes would refuse the backup's certificates, whose authority may be compromised.
func (r *revocations) keepNewerAuthority(staged string) error {
	files := map[string][]byte{}
	for _, name := range []string{certs.AuthorityCert, certs.AuthorityKey, certs.NodeCert, certs.NodeKey} {
		data, err := os.ReadFile(filepath.Join(r.replaced, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil // A restore must be able to replace a damaged state.
		}
		files[name] = data
	}
	if !isRotatedSince(staged, files) {
		return nil
	}
	for name, data := range files {
		var err error
		if path := filepath.Join(staged, name); data == nil {
			err = disk.Remove(path)
		} else {
			err = disk.Replace(path, data, 0o600)
		}
		if err != nil {
			return err
		}
	}
	r.reportf("the cluster's authority was replaced after the backup: the node keeps its current certificate")
	return nil
}

// isRotatedSince reports whether files are a usable identity of the backup's node, and whether a rotation began or may
// have advanced after the backup.
func isRotatedSince(staged string, files map[string][]byte) bool {
	read := func(name string) []byte {
		data, _ := os.ReadFile(filepath.Join(staged, name)) // NewNode rejects missing data.
		return data
	}
	then, err := certs.NewNode(read(certs.AuthorityCert), read(certs.NodeCert), read(certs.NodeKey))
	if err != nil {
		return false
	}
	now, err := certs.NewNode(files[certs.AuthorityCert], files[certs.NodeCert], files[certs.NodeKey])
	if err != nil || now.Nick() != then.Nick() || now.Bundle().Origin() != then.Bundle().Origin() {
		return false
	}
	return then.Bundle().Precedes(now.Bundle()) || then.IsRotating() && !now.Bundle().Precedes(then.Bundle())
}
