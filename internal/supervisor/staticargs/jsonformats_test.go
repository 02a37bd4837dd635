package staticargs

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Options](t, "options")
}
