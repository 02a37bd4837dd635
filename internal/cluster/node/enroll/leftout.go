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
func (m *Manager) noteAuthorityOf(address string, callErr error) {
	if unknown, ok := errors.AsType[x509.UnknownAuthorityError](callErr); ok && unknown.Cert != nil {
		m.forgetFormerAddresses()
		m.estranged.Store(address, unknown.Cert)
	} else {
		m.estranged.Delete(address)
	}
}

// forgetFormerAddresses drops the certificates that were seen at addresses which no member has any more.
func (m *Manager) forgetFormerAddresses() {
	isInUse := map[string]bool{}
	for _, member := range m.Shared().Nodes {
		isInUse[member.Address] = true
	}
	for address := range m.estranged.Range {
		if !isInUse[address.(string)] {
			m.estranged.Delete(address)
		}
	}
}

// Estranged returns the nicks of the members that have shown a certificate of a newer or an older authority, which
// this node does not trust. Such a certificate cannot be verified, so the result is only a hint for the user.
func (m *Manager) Estranged() (newer, older []string) {
	for key, member := range m.Shared().Nodes {
		value, _ := m.estranged.Load(member.Address)
		switch leaf, ok := value.(*x509.Certificate); {
		case !ok, member.Removed, certs.KeyOf(leaf) != key:
		case m.Node.Bundle().PrecedesIssuerOf(leaf):
			newer = append(newer, member.Nick)
		default:
			older = append(older, member.Nick)
		}
	}
	return newer, older
}

// DiscardAuthority deletes the CA key and the join tokens in the state folder of a host that has missed a rotation.
func DiscardAuthority(dir string) error {
	return errors.Join(disk.Remove(filepath.Join(dir, TokensFile)), disk.Remove(filepath.Join(dir, certs.AuthorityKey)))
}
