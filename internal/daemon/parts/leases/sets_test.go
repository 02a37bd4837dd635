package leases

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/process"
)

// agreeingPeers implements Sets. Only the peers in the map ever agree.
type agreeingPeers map[string]bool

func (a agreeingPeers) AwaitSameSets(ctx context.Context, peer string) error {
	if !a[peer] {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (agreeingPeers) CheckLease(
	_ *process.Spec, hasNews, isOverdue bool, _ map[process.Namespec]string,
) process.LeaseChecked {
	if hasNews || isOverdue {
		return process.LeaseChecked{}
	}
	return process.LeaseChecked{Missing: "news"}
}

func TestNewLeaseWaitsForMajorityOfSets(t *testing.T) {
	for name, test := range map[string]struct {
		agreeing             agreeingPeers
		claim                claim
		isOverdue, isDelayed bool
	}{
		"a majority":        {agreeing: agreeingPeers{"n1": true, "n2": true}},
		"a minority":        {agreeing: agreeingPeers{"n1": true}, isDelayed: true},
		"no answer in time": {isOverdue: true},
		"a held lease":      {claim: claim{folder: "f"}},
		"a seized process":  {claim: claim{seized: true}},
	} {
		d := newTestDriver(t, t.TempDir())
		d.deps.sets = test.agreeing
		synctest.Test(t, func(t *testing.T) {
			d.running = t.Context()
			d.inquiry = d.beginInquiry("n4", []string{"n1", "n2", "n3"})
			synctest.Wait()
			if test.isOverdue {
				d.inquiry.beganAt -= catchUpWait
			}
			d.checkSets(&test.claim, func() map[process.Namespec]string { return nil })
			if isDelayed := test.claim.setDelay.Missing != ""; isDelayed != test.isDelayed {
				t.Errorf("%s: the lease is delayed: %t, want %t", name, isDelayed, test.isDelayed)
			}
		})
	}
}
