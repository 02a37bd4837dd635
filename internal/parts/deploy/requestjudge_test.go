package deploy

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// scriptedRequests is a requestSource with one open request, whose tally changes at a given time.
type scriptedRequests struct {
	changesAt time.Time
	later     rollout.RequestTally
	oldShare  float64
}

func (s scriptedRequests) findTimeout(process.Namespec) (time.Duration, bool) {
	return time.Minute, true
}

func (s scriptedRequests) fetchOldShare(context.Context, process.Namespec) float64 { return s.oldShare }

func (s scriptedRequests) countRequests(context.Context, process.Namespec) rollout.RequestTally {
	if time.Now().Before(s.changesAt) {
		return rollout.RequestTally{Open: 1}
	}
	return s.later
}

func TestSoakContinuesUntilRequestEnds(t *testing.T) {
	const change = 20 * time.Second
	tests := map[string]struct {
		later    rollout.RequestTally
		oldShare float64
		fails    bool
		takes    time.Duration
	}{
		"response":          {later: rollout.RequestTally{Ended: 1, Open: 3}, takes: change},
		"timeout":           {later: rollout.RequestTally{Ended: 1, Failed: 1, Timeouts: 1}, fails: true, takes: change},
		"errors":            {later: rollout.RequestTally{Ended: 9, Failed: 5}, fails: true, takes: change},
		"errors as before":  {later: rollout.RequestTally{Ended: 9, Failed: 5}, oldShare: 0.4, takes: change},
		"client gives up":   {takes: change},
		"impatient clients": {later: rollout.RequestTally{Open: 2}, takes: time.Minute + timeoutReportDelay + judgeInterval},
	}
	for name, test := range tests {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			judge := requestJudge{
				programs: []process.Namespec{{Group: "shop", Process: "web"}},
				source:   scriptedRequests{changesAt: began.Add(change), later: test.later, oldShare: test.oldShare},
			}
			err := judge.conclude(t.Context(), nil)
			if _, fails := errors.AsType[*rollout.RequestsError](err); fails != test.fails || time.Since(began) != test.takes {
				t.Errorf("%s: %v after %v, want failure %t after %v", name, err, time.Since(began), test.fails, test.takes)
			}
		})
	}
}
