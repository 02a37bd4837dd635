package lease

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Saved](t, "leases")
	formattest.Check[ledger](t, "ledger")
	formattest.Check[request](t, "request")
	formattest.Check[Message](t, "message")
}
