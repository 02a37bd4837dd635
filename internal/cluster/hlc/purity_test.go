package hlc

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/puritytest"
)

// TestPurity checks that a Clock gets the time only from its caller.
func TestPurity(t *testing.T) {
	puritytest.Check(t, puritytest.Exceptions{
		"sync/atomic": {"Int64"}, // The cores of one node share a Clock.
	})
}
