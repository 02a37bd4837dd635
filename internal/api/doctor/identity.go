package doctor

import (
	"errors"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// Excluded reports that this node cannot participate in its cluster, because it has no usable certificate, was
// revoked, or is a clone of another host. It returns nil if reason is nil.
func Excluded(reason error) []Problem {
	if reason == nil {
		return nil
	}
	hint := "run supervisorctl join-token on a member and supvisors join here, then restart supervisord"
	if errors.Is(reason, certs.ErrRemoved) {
		return []Problem{{
			Severity: Warning,
			Check:    Identity,
			Problem:  "this node was removed from its cluster, so it runs none of the cluster's programs",
			Hint:     "to add the node to the cluster again, " + hint,
			Instance: "removed",

			IsOutsider: true,
		}}
	}
	if errors.Is(reason, certs.ErrRevoked) {
		hint += "; if this host should not be a member, stop supervisord, because its managed programs may run twice"
	}
	return []Problem{{
		Severity: Error,
		Check:    Identity,
		Problem:  "this node does not participate in its cluster: " + reason.Error(),
		Hint:     hint,

		IsOutsider: true,
	}}
}
