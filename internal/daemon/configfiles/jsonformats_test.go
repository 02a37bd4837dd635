package configfiles

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[LastValidRules](t, "rules")
	formattest.Check[setRecords](t, "set-records")
}
