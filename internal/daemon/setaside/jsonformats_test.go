package setaside

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[settings.Displaced](t, "settings")
}
