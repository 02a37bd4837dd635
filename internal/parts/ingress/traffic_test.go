package ingress

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/ingress/route"
	"github.com/supvisors/supvisors/internal/ingress/traffic"
	"github.com/supvisors/supvisors/internal/process"
)

func TestSumTraffic(t *testing.T) {
	node := func(good, failed uint64, bucket int) *nodeTraffic {
		counts := route.ProgramCounts{App: "shop", Program: "web", Classes: [5]uint64{1: good, 4: failed}}
		counts.Durations[bucket] = good + failed
		other := counts
		other.App = "blog"
		summaries := []traffic.Summary{{Counts: counts, Period: time.Minute}, {Counts: other}}
		return &nodeTraffic{report: trafficReport{IsComplete: true, Summaries: summaries}}
	}
	idle, fast, slow := node(0, 0, 0), node(10, 0, 6), node(0, 2, len(route.DurationBounds))
	silent := &nodeTraffic{nick: "n3"}
	const busy = "12 requests in the last 1 min, 2 failed (16.7%), median 80 ms, 95% within 60.0 s"
	for want, nodes := range map[string][]*nodeTraffic{
		"no requests in the last 1 min":  {idle},
		"the requests at n3 are unknown": {idle, silent},
		busy:                             {fast, slow},
		busy + "; the requests at n3 are unknown": {fast, slow, silent},
	} {
		if got := sumTraffic(nodes, process.Namespec{Group: "shop", Process: "web"}).Summary; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
