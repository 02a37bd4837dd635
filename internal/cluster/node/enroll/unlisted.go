package enroll

import (
	"bytes"
	"io"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// serveUnlisted handles a request whose certificate was rejected with [certs.ErrUnlisted]. The caller may have joined
// while this node was absent. If its request proves that, it is listed and served like any member.
func (k *Manager) serveUnlisted(w http.ResponseWriter, r *http.Request) {
	key := certs.KeyOf(r.TLS.PeerCertificates[0])
	var request message
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessage))
	if err == nil && request.read(data) == nil && request.Shared != nil {
		k.listIfEndorsed(key, *request.Shared)
	}
	if k.Shared().IsUnlisted(key) {
		http.Error(w, certs.ErrUnlisted.Error(), http.StatusUnauthorized)
		return
	}
	r.Body = io.NopCloser(bytes.NewReader(data))
	k.ServeHTTP(w, r)
}

// listIfEndorsed takes the entry for key from an untrusted state, provided that a remaining member has enrolled key.
func (k *Manager) listIfEndorsed(key string, claimed certs.Shared) {
	if m, exists := claimed.Nodes[key]; exists && k.Shared().IsEndorsed(key, claimed.Endorsements) {
		k.mergeShared(certs.Shared{Endorsements: claimed.Endorsements}.With(key, m))
	}
}

// addNewcomer adds a host that this node has enrolled to the shared state, with this node's endorsement.
func (k *Manager) addNewcomer(key string, newcomer certs.Member, signer *certs.Authority) error {
	endorsement, err := k.Node.Endorse(key)
	if err != nil {
		return err
	}
	return k.update(func(s certs.Shared) (certs.Shared, error) {
		// A rotation that has begun does not know the newcomer.
		if k.Node.IsRotating() || k.Node.Fingerprint() != signer.Fingerprint() {
			return s, errRotationUnfinished
		}
		s, err := withAdmitted(s, key, newcomer)
		s, _ = s.WithEndorsements(map[string]certs.Endorsement{key: endorsement})
		return s, err
	})
}
