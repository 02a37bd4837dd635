package notify

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[state](t, "notify")
	formattest.Check[message](t, "message")
	formattest.Check[peerRequest](t, "peer-request")
	formattest.Check[report](t, "peer-report")
}
