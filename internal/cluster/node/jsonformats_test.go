package node

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[forwardedCaller](t, "caller")
	formattest.Check[refusal](t, "refusal")
	formattest.Check[packedReport](t, "packed-report")
}
