package leases

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
)

func TestOnlySuccessFinishesRunWithoutMajority(t *testing.T) {
	const token, due = 7, 100
	for _, tt := range []struct {
		outcome process.Outcome
		want    lease.FinishedRun
	}{
		{outcome: process.Outcome{Result: process.RunSucceeded, Token: token}, want: lease.FinishedRun{Due: due, Token: token}},
		{outcome: process.Outcome{Result: process.RunSucceeded, Token: token - 1}},
		{outcome: process.Outcome{Result: process.RunFailed, Token: token}},
	} {
		d := &driver{Part: &Part{histories: &historyStore{histories: lease.Histories{"job": {Outcome: tt.outcome}}}}}
		c := &claim{released: true, held: lease.Held{Token: token}}
		c.Due = due
		d.storeSucceededRun("job", c)
		if got := d.histories.get()["job"].LastRun; got != tt.want {
			t.Errorf("after %+v, the last run is %+v, want %+v", tt.outcome, got, tt.want)
		}
	}
}
