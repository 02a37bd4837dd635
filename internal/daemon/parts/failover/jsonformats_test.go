package failover

import (
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[leftover.Process](t, "handover")
}
