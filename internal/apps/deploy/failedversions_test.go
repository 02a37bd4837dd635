package deploy

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestMergeFailed(t *testing.T) {
	var known []failedVersion
	r := rollout.Rollout{Phase: rollout.RolledBack}
	for number := 1; number <= 12; number++ {
		r.To.Number, r.Clock = number, int64(number)
		if number == 12 {
			r.FromClock = 13
		}
		known = mergeFailed(slices.Concat(known, known), &r)
	}
	if len(known) != maxFailedVersions || known[1].Number != 11 || !known[0].IsCancelled || known[1].IsCancelled {
		t.Fatalf("got %+v, want the cancelled version 12 and the nine failed ones before it", known)
	}
	r.ReusesVersion = true
	if got := mergeFailed(nil, &r); len(got) != 0 {
		t.Errorf("a failed rollback adds %+v", got)
	}
	r.Ancestry.RemovedAt = 14
	if got := mergeFailed(known, &r); len(got) != 0 {
		t.Errorf("an undeploy leaves %+v", got)
	}
}
