package daemon

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	// The JSON methods of savedState are bypassed, because they would keep unknown fields as the state of
	// parts.
	type ownFields savedState
	formattest.Check[ownFields](t, "handover")
}
