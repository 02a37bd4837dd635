package clustering

import "github.com/supvisors/supvisors/internal/cluster/node/certs"

// Certificates implements api.Members.
func (f members) Certificates() (authority string, known certs.Shared) {
	if f.Identity == nil {
		return "", certs.Shared{}
	}
	return f.Identity.Node.Fingerprint(), f.Identity.Shared()
}
