package requests

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// scriptedRequests is a Source with one open request, whose tally changes at a given time.
type scriptedRequests struct {
	changesAt time.Time
	later     rollout.RequestTally
	oldShare  float64
}

func (s scriptedRequests) FindTimeout(process.Namespec) (time.Duration, bool) {
	return time.Minute, true
}

func (s scriptedRequests) AddBaseline(_ context.Context, tally *rollout.RequestTally) {
	tally.OldShare, tally.OldHasSuccesses = s.oldShare, true
}

func (s scriptedRequests) AnnounceWait(string) {}

func (s scriptedRequests) CountElsewhere(context.Context, process.Namespec) map[string]route.ReplicaCounts {
	return nil
}

func (s scriptedRequests) CountRequests(context.Context, process.Namespec) rollout.RequestTally {
	if time.Now().Before(s.changesAt) {
		return rollout.RequestTally{Ended: 1, Open: 1, OldestOpen: time.Hour}
	}
	return s.later
}

func TestSoakContinuesUntilRequestEnds(t *testing.T) {
	const change, limit, look = 20 * time.Second, 65 * time.Second, 15 * time.Second
	tests := map[string]struct {
		later    rollout.RequestTally
		oldShare float64
		fails    bool
		takes    time.Duration
	}{
		"response":          {later: rollout.RequestTally{Ended: 1, Open: 3}, takes: change},
		"timeout":           {later: rollout.RequestTally{Ended: 1, Failed: 1, Timeouts: 1}, takes: change + look},
		"errors":            {later: rollout.RequestTally{Ended: 9, Failed: 5}, takes: change + look},
		"errors as before":  {later: rollout.RequestTally{Ended: 9, Failed: 5}, oldShare: 0.4, takes: change},
		"client gives up":   {takes: change},
		"impatient clients": {later: rollout.RequestTally{LeftEarly: 9}, takes: change + look},
		"diluted timeout":   {later: rollout.RequestTally{Ended: 500, Failed: 1, Timeouts: 1}, takes: change + look},
		"endless upload":    {later: rollout.RequestTally{Open: 3, OldestOpen: time.Hour}, takes: limit},
		"silent ingress":    {later: rollout.RequestTally{IsStale: true}, fails: true, takes: limit},
	}
	for name, test := range tests {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			judge := NewJudge([]process.Namespec{{Group: "shop", Process: "web"}},
				scriptedRequests{changesAt: began.Add(change), later: test.later, oldShare: test.oldShare})
			err := judge.Conclude(t.Context(), nil)
			if _, fails := errors.AsType[*rollout.RequestsError](err); fails != test.fails || time.Since(began) != test.takes {
				t.Errorf("%s: %v after %v, want failure %t after %v", name, err, time.Since(began), test.fails, test.takes)
			}
		})
	}
}

func TestLastJudgementWaitsForSecondLook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := scriptedRequests{later: rollout.RequestTally{Ended: 9, Failed: 5, Paths: "GET /cart"}}
		judge := NewJudge([]process.Namespec{{Group: "shop", Process: "web"}}, source)
		go judge.Watch(t.Context(), nil)
		err := judge.Review(t.Context())
		notes := strings.Join(progress.Lines(judge.Describe(t.Context(), false)), "\n")
		if err != nil || !strings.Contains(notes, "second look (GET /cart)") {
			t.Errorf("got %v and %q, want a warning with the path", err, notes)
		}
	})
}

func TestLastJudgementLooksAgainAtLoneFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := scriptedRequests{later: rollout.RequestTally{Ended: 1, Failed: 1}}
		judge := NewJudge([]process.Namespec{{Group: "shop", Process: "web"}}, source)
		began := time.Now()
		if err := judge.Review(t.Context()); err != nil || time.Since(began) != 15*time.Second {
			t.Errorf("got %v after %v, want a second look that passes", err, time.Since(began))
		}
	})
}

func TestPeerMeterOmitsCountsOfSilentNode(t *testing.T) {
	type readings = map[string]route.ReplicaCounts
	failed := func(n uint64) route.ReplicaCounts { return route.ReplicaCounts{Requests: n, Failed: n} }
	var m peerMeter
	for i, step := range []struct {
		readings readings
		want     uint64
	}{
		{readings: readings{"n2": failed(1), "n3": failed(2)}, want: 3},
		{readings: readings{"n2": failed(2)}, want: 4},
		{readings: readings{"n2": failed(2), "n3": failed(20), "n4": failed(20)}, want: 4},
		{readings: readings{"n2": failed(2), "n3": failed(21), "n4": failed(21)}, want: 6},
		{want: 6},
		{readings: readings{"n2": failed(20)}, want: 6},
	} {
		m.update(step.readings)
		if got := m.counts(); got != (rollout.RequestCounts{Ended: step.want, Failed: step.want}) {
			t.Errorf("step %d: got %+v, want %d failures", i, got, step.want)
		}
	}
}

func TestLateTimeoutsAreReportedOnce(t *testing.T) {
	web := process.Namespec{Group: "shop", Process: "web"}
	judge := NewJudge([]process.Namespec{web}, nil)
	for i, step := range []struct {
		tally rollout.RequestTally
		want  string
	}{
		{
			tally: rollout.RequestTally{Program: web, Ended: 46, Open: 3},
			want:  "shop:web: 0 of 46 requests failed (previous version: 0.0%); 3 more had no response yet",
		},
		{
			tally: rollout.RequestTally{Program: web, Ended: 200, Failed: 3, Timeouts: 3},
			want: "shop:web: 3 of 200 requests failed (previous version: 0.0%)\n" +
				"warning: shop:web: 3 of the requests timed out, too few to fail the deploy; " +
				"if the version hangs, use rollback shop",
		},
		{tally: rollout.RequestTally{Program: web, Ended: 300, Failed: 3, Timeouts: 3}},
	} {
		judge.source = scriptedRequests{later: step.tally}
		if got := strings.Join(progress.Lines(judge.Describe(t.Context(), i == 0)), "\n"); got != step.want {
			t.Errorf("got %q, want %q", got, step.want)
		}
	}
}
