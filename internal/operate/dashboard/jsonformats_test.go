package dashboard

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[LogChunk](t, "log-chunk")
	formattest.Check[Samples](t, "samples")
	formattest.Check[Found](t, "found")
	formattest.Check[Usage](t, "usage")
	formattest.Check[ProcessConfig](t, "process-config")
}
