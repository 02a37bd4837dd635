package enroll

import (
	"bytes"
	"io"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// serveUnlisted handles a request whose certificate was rejected with [certs.ErrUnlisted]. The caller may have joined
// while this node was absent. If its request proves that, it is listed and served like any member.
func (m *Manager) serveUnlisted(w http.ResponseWriter, r *http.Request) {
	key := certs.KeyOf(r.TLS.PeerCertificates[0])
	var request message
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessage))
	if err == nil && request.read(data) == nil && request.Shared != nil {
		m.listIfEndorsed(key, *request.Shared)
	}
	if m.Shared().IsUnlisted(key) {
		http.Error(w, certs.ErrUnlisted.Error(), http.StatusUnauthorized)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(data))
	m.ServeHTTP(w, r)
}

// listIfEndorsed takes the entry for key from an untrusted state, provided that a remaining member has enrolled key.
func (m *Manager) listIfEndorsed(key string, claimed certs.Shared) {
	if member, exists := claimed.Nodes[key]; exists && m.Shared().IsEndorsed(key, claimed.Endorsements) {
		m.mergeShared(certs.Shared{Endorsements: claimed.Endorsements}.With(key, member))
	}
}

// addNewcomer adds a host that this node has enrolled to the shared state, with this node's endorsement.
func (m *Manager) addNewcomer(key string, newcomer certs.Member, signer *certs.Authority) error {
	endorsement, err := m.Node.Endorse(key)
	if err != nil {
		return err
	}
	return m.update(func(s certs.Shared) (certs.Shared, error) {
		// A rotation that has begun does not know the newcomer.
		if m.Node.IsRotating() || m.Node.Fingerprint() != signer.Fingerprint() {
			return s, errRotationUnfinished
		}
		s, err := withAdmitted(s, key, newcomer)
		s, _ = s.WithEndorsements(map[string]certs.Endorsement{key: endorsement})
		return s, err
	})
}
