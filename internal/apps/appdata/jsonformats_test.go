package appdata

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[request](t, "request")
	formattest.Check[response](t, "response")
	formattest.Check[transferEnd](t, "transfer-end")
	formattest.Check[ops.DataProgress](t, "progress")
}
