package balena

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[savedIdentity](t, "device")
	formattest.Check[savedHost](t, "host")
	formattest.Check[savedPower](t, "power")
	formattest.Check[envelope](t, "envelope")
}
