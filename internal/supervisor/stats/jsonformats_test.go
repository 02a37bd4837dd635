package stats

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[HostSample](t, "host-sample")
	formattest.Check[ProcessSample](t, "process-sample")
}
