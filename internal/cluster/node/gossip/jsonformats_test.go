package gossip

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[line](t, "line")
	formattest.Check[release07Meta](t, "meta")
	formattest.Check[announcement](t, "announcement")
	formattest.Check[witnessMessage](t, "witness")
	formattest.Check[nameVerdict](t, "name-verdict")
}
