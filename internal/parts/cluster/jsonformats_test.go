package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[availabilityRecord](t, "place")
	formattest.Check[frozenRecords](t, "frozen")
	formattest.Check[settings.File](t, "settings")
	formattest.Check[SavedCluster](t, "handover")
}
