package leases

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/process"
)

// leaseTimes holds the waits that depend on ownership_lease.
type leaseTimes struct{ cutOff, settle, toleratedOutage time.Duration }

func timesOfLease(written time.Duration) leaseTimes {
	options := &config.Supvisors{OwnershipLease: written}
	p := &Part{deps: &Deps{Env: &base.Env{Config: &config.Config{Supvisors: options}}}}
	spec := &process.Spec{}
	spec.StopWaitSecs = 10
	// The last renewal can be 2/15 of the lease old when the outage begins.
	outage := p.duration()*13/15 - config.StopTimeWithoutLease(spec, p.duration())
	return leaseTimes{cutOff: p.cutOffTimeout(), settle: p.settleTime(), toleratedOutage: outage}
}

func TestWrittenDefaultLeaseChangesNothing(t *testing.T) {
	if written, omitted := timesOfLease(15*time.Second), timesOfLease(0); written != omitted {
		t.Errorf("got %+v with ownership_lease=15, and %+v without it", written, omitted)
	}
}

func TestLongerLeaseToleratesLongerOutage(t *testing.T) {
	for written := 3 * time.Second; written <= time.Minute; written += time.Second {
		shorter, longer := timesOfLease(written-time.Second), timesOfLease(written)
		if longer.toleratedOutage <= shorter.toleratedOutage || longer.cutOff < shorter.cutOff {
			t.Errorf("a lease of %v has %+v, and a second less has %+v", written, longer, shorter)
		}
	}
}
