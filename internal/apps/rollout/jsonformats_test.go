package rollout

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Displacement](t, "displacement")
	formattest.Check[Saved](t, "rollouts")
	formattest.Check[Update](t, "news")
}
