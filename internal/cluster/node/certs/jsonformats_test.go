package certs

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Shared](t, "cluster")
	formattest.Check[Token](t, "join-token")
}
