package supervisor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Jobs](t, "jobs")
	formattest.Check[DesiredState](t, "wishes")
	formattest.Check[Saved](t, "handover")
}
