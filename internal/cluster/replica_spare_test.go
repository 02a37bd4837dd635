package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestSpareCureIsNotForTakenPort(t *testing.T) {
	for failure, want := range map[string]bool{"Exited too quickly": true, "the port 8000 " + process.PortInUse: false} {
		if cure := SpareCure(failure, ". "); (cure != "") != want {
			t.Errorf("%s: got the cure %q", failure, cure)
		}
	}
}
