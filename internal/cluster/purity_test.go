package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/puritytest"
)

// TestPurity checks that the Core depends only on its events.
func TestPurity(t *testing.T) {
	puritytest.Check(t, puritytest.Exceptions{
		// These packages have their own purity tests.
		"internal/cluster/hlc": nil,
		"internal/process":     nil,
		// The Core only uses values and text functions of these packages.
		"internal/lib/build":  nil,
		"internal/lib/caller": nil,
		"internal/lib/legacy": nil,
		"internal/lib/secret": nil,
		"rules":               nil,
	})
}
