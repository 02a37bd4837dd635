package ingress

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[storedKey](t, "key")
	formattest.Check[appliedRoutes](t, "applied-routes")
	formattest.Check[trafficQuery](t, "traffic-query")
	formattest.Check[trafficReport](t, "traffic-report")
}
