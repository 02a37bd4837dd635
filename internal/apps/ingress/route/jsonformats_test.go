package route

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Table](t, "table")
	formattest.Check[Counts](t, "counts")
}
