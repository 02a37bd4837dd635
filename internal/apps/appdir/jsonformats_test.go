package appdir

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[userChange](t, "user-change")
	formattest.Check[[]string](t, "state-folders")
	formattest.Check[[]int](t, "changed-users")
	formattest.Check[baseline](t, "baseline")
	formattest.Check[map[string]save](t, "saves")
	formattest.Check[preparedRecord](t, "prepared")
	formattest.Check[lastUse](t, "last-use")
	formattest.Check[dataMove](t, "move")
	formattest.Check[[]string](t, "shared-later")
}
