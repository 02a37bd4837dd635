package datadir

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Snapshot](t, "snapshot")
	formattest.Check[records](t, "records")
	formattest.Check[Copy](t, "copy")
	formattest.Check[countedClaim](t, "claim")
}
