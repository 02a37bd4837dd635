package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[[]holder](t, "holders")
	formattest.Check[handover](t, "handover")
	formattest.Check[files](t, "set")
	formattest.Check[status](t, "status")
	formattest.Check[question](t, "question")
	formattest.Check[survey](t, "survey")
	formattest.Check[request](t, "request")
	formattest.Check[verdict](t, "verdict")
	formattest.Check[startRequest](t, "start-request")
	formattest.Check[startResponse](t, "start-response")
	formattest.Check[outputRequest](t, "output-request")
	formattest.Check[outputResponse](t, "output-response")
	formattest.Check[outputCursor](t, "output-cursor")
}
