package dashboard

import (
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// TestMain makes the test binary also the child that tests start.
func TestMain(m *testing.M) { supervisortest.Main(m, nil) }
