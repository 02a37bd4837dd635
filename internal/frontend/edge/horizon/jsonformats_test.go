package horizon

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
	"github.com/supvisors/supvisors/rest/agent"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[record](t, "agent")
	formattest.Check[savedDefinitions](t, "definitions")
	formattest.Check[agent.Settings](t, "settings")
}
