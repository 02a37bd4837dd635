package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[[]holder](t, "holders")
	formattest.Check[[]failedVersion](t, "failed-versions")
	formattest.Check[handover](t, "handover")
	formattest.Check[keptOffer](t, "kept-offer")
	formattest.Check[keptReceipt](t, "kept-receipt")
	formattest.Check[config.Inheritance](t, "inheritance")
	formattest.Check[files](t, "set")
	formattest.Check[nodeStatus](t, "status")
	formattest.Check[statusRequest](t, "status-request")
	formattest.Check[storedCheckpoint](t, "checkpoint")
	formattest.Check[storedChanges](t, "changes")
	formattest.Check[preflightRequest](t, "question")
	formattest.Check[preflightResult](t, "survey")
	formattest.Check[beginRequest](t, "request")
	formattest.Check[beginResponse](t, "verdict")
	formattest.Check[startRequest](t, "start-request")
	formattest.Check[repeatRequest](t, "repeat-request")
	formattest.Check[replacedSteps](t, "replaced-steps")
	formattest.Check[startResponse](t, "start-response")
	formattest.Check[countsQuery](t, "counts-query")
	formattest.Check[countsResponse](t, "counts-response")
	formattest.Check[outputRequest](t, "output-request")
	formattest.Check[outputResponse](t, "output-response")
	formattest.Check[outputCursor](t, "output-cursor")
}
