package agreement

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
	"github.com/supvisors/supvisors/rest/agent"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[agent.Agreement](t, "agreement")
	formattest.Check[agent.Instance](t, "instance")
}
