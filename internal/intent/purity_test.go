package intent

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/puritytest"
)

// TestPurity checks that the package depends only on its arguments.
func TestPurity(t *testing.T) {
	puritytest.Check(t, puritytest.Exceptions{
		"internal/process": nil, // This package has its own purity test.
	})
}
