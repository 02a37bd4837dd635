package problems

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[request](t, "request")
	formattest.Check[response](t, "response")
	formattest.Check[storedLoops](t, "crash-loops")
}
