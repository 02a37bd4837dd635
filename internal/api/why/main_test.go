package why

import (
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// TestMain lets the test binary also act as the child process that the tests start.
func TestMain(m *testing.M) { supervisortest.Main(m, nil) }
