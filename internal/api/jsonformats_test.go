package api

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Action](t, "action")
	formattest.Check[countedLine](t, "countedline")
}
