package balena

import (
	"encoding/hex"

	"github.com/supvisors/supvisors/internal/config"
)

// commit returns a hash of the effective configuration of the groups as 40 hex digits, like a Git commit ID.
func commit(groups []config.Group) string {
	return hex.EncodeToString(config.HashGroups(groups)[:20])
}
