package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[availabilityRecord](t, "place")
	formattest.Check[frozenRecords](t, "frozen")
	formattest.Check[storedSettings](t, "settings")
	formattest.Check[SavedCluster](t, "handover")
}
