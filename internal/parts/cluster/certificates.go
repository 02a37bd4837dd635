package cluster

import "github.com/supvisors/supvisors/internal/node/certs"

// Certificates implements api.Members.
func (f members) Certificates() (authority string, known certs.Shared) {
	if f.Identity == nil {
		return "", certs.Shared{}
	}
	return f.Identity.Node.Fingerprint(), f.Identity.Shared()
}
