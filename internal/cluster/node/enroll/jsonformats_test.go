package enroll

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[copyRecord](t, "copy")
	formattest.Check[tokensRecord](t, "join-tokens")
	formattest.Check[message](t, "message")
	formattest.Check[joinRequest](t, "join-request")
	formattest.Check[appVersions](t, "join-apps")
	formattest.Check[joinResponse](t, "join-response")
}
