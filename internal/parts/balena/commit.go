package balena

import (
	"encoding/hex"

	"github.com/supvisors/supvisors/internal/config"
)

// commit returns 40 hex digits that stand for the effective configuration of the groups.
func commit(groups []config.Group) string {
	return hex.EncodeToString(config.HashGroups(groups)[:20])
}
