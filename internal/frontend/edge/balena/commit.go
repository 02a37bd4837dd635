package balena

import (
	"encoding/hex"

	"github.com/supvisors/supvisors/internal/config"
)

// commit returns a hash of the effective configuration of the groups as 40 hex digits, like a Git commit ID.
// An app counts only with its version, so that the version has the same commit on all nodes.
func commit(groups []config.Group) string {
	var reduced []config.Group
	for _, g := range groups {
		reduced = append(reduced, config.ReduceToVersion(g))
	}
	return hex.EncodeToString(config.HashGroups(reduced)[:20])
}
