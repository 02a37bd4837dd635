package process

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
)

func TestPlanted(t *testing.T) {
	planttest.Find(t, []planttest.Bug{
		{
			Fault:     "a replica gets its stop signal while it has open requests",
			File:      "internal/process/stopdelay.go",
			Fix:       "!isDelayed && !s.mayHaveRequests()",
			Without:   "!isDelayed",
			Test:      "TestDrainSimulation",
			Violation: "signaled: true, want false",
		},
		{
			Fault:     "a replica that has lost its lease waits for its requests",
			File:      "internal/process/requests.go",
			Fix:       "isDead || s.cause.Kind == caller.ReasonNoLease",
			Without:   "isDead",
			Test:      "TestDrainSimulation",
			Violation: "signaled: false, want true",
		},
	})
}
