package appdir

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[dataMove](t, "move")
	formattest.Check[[]string](t, "shared-later")
}
