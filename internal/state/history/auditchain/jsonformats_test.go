package auditchain

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Record](t, "record")
	formattest.Check[Known](t, "known")
}
