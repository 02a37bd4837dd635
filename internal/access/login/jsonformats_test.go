package login

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[Login](t, "login")
	formattest.Check[loginString](t, "login-string")
}
