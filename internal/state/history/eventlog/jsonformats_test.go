package eventlog

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[mark](t, "mark")
	formattest.Check[stored](t, "event")
	formattest.Check[Agreement](t, "source-agreement")
	formattest.Check[Service](t, "source-service")
	formattest.Check[Node](t, "source-node")
	formattest.Check[Exchange](t, "source-exchange")
}
