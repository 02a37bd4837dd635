package control

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Request](t, "request")
	formattest.Check[Response](t, "response")
}
