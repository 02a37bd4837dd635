package doctor

import (
	"errors"

	"github.com/supvisors/supvisors/internal/node/certs"
)

// Excluded reports that this node takes no part in its cluster, because it has no usable certificate, was revoked, or
// is a copy of another host. It returns nothing if reason is nil.
func Excluded(reason error) []Problem {
	if reason == nil {
		return nil
	}
	cure := "run supervisorctl join-token on a member that has ca.key and supvisors join here, then restart supervisord"
	if errors.Is(reason, certs.ErrRevoked) {
		cure += "; if this host is to stay out, stop supervisord, because its managed programs may run twice"
	}
	return []Problem{{
		Severity: Error,
		Check:    Identity,
		Problem:  "this node takes no part in its cluster: " + reason.Error(),
		Cure:     cure,
	}}
}
