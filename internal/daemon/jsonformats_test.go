package daemon

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	// The methods of savedState would keep unknown fields, as members of the parts.
	type ownFields savedState
	formattest.Check[ownFields](t, "handover")
}
