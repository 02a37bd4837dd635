package fence

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Guard](t, "guard")
	formattest.Check[Failover](t, "failover")
}
