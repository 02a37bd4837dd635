package enroll

import (
	"crypto/x509"
	"errors"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// noteAuthorityOf records whether a call to address has failed because a member has an authority that this node
// does not trust.
func (k *Manager) noteAuthorityOf(address string, callErr error) {
	if unknown, ok := errors.AsType[x509.UnknownAuthorityError](callErr); ok && unknown.Cert != nil {
		k.forgetFormerAddresses()
		k.estranged.Store(address, unknown.Cert)
	} else {
		k.estranged.Delete(address)
	}
}

// forgetFormerAddresses drops the certificates that were seen at addresses which no member has any more.
func (k *Manager) forgetFormerAddresses() {
	isInUse := map[string]bool{}
	for _, m := range k.Shared().Nodes {
		isInUse[m.Address] = true
	}
	for address := range k.estranged.Range {
		if !isInUse[address.(string)] {
			k.estranged.Delete(address)
		}
	}
}

// Estranged returns the nicks of the members that have shown a certificate of a newer or an older authority, which
// this node does not trust. Such a certificate cannot be verified, so the result is only a hint for the user.
func (k *Manager) Estranged() (newer, older []string) {
	for key, m := range k.Shared().Nodes {
		value, _ := k.estranged.Load(m.Address)
		switch leaf, ok := value.(*x509.Certificate); {
		case !ok, m.Removed, certs.KeyOf(leaf) != key:
		case k.Node.Bundle().PrecedesIssuerOf(leaf):
			newer = append(newer, m.Nick)
		default:
			older = append(older, m.Nick)
		}
	}
	return newer, older
}

// DiscardAuthority deletes the CA key and the join tokens in the state folder of a host that has missed a rotation.
func DiscardAuthority(dir string) error {
	return errors.Join(disk.Remove(filepath.Join(dir, TokensFile)), disk.Remove(filepath.Join(dir, certs.AuthorityKey)))
}
