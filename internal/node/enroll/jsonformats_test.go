package enroll

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[keptCopy](t, "copy")
	formattest.Check[keptTokens](t, "join-tokens")
	formattest.Check[message](t, "message")
	formattest.Check[joinRequest](t, "join-request")
	formattest.Check[joinAnswer](t, "join-response")
}
