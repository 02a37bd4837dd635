package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Report](t, "report")
	formattest.Check[Delta](t, "delta")
	formattest.Check[Order](t, "order")
}
