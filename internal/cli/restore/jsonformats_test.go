package restore

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[tokenList](t, "tokens")
	formattest.Check[joinTokenList](t, "join-tokens")
	formattest.Check[apiKeys](t, "api-keys")
	formattest.Check[restoredMark](t, "restored-mark")
}
