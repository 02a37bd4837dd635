package ingress

import (
	"fmt"
	"math"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ingress/traffic"
	"github.com/supvisors/supvisors/internal/process"
)

// sumTraffic adds up what the nodes have reported about a program.
func sumTraffic(nodes []*nodeTraffic, program process.Namespec) (t ops.Traffic) {
	var total traffic.Summary
	for _, n := range nodes {
		if !n.report.IsComplete {
			t.Unknown = append(t.Unknown, n.nick)
			continue
		}
		for _, s := range n.report.Summaries {
			if s.Counts.App == program.Group && s.Counts.Program == program.Process {
				total.Add(s)
			}
		}
	}
	tally := total.Tally()
	t.Seconds = int(math.Ceil(total.Period.Seconds()))
	t.Requests = int(min(tally.Requests, math.MaxInt32)) // XML-RPC has no larger integers.
	t.Failed = int(min(tally.Failed, math.MaxInt32))
	t.Median = total.Latency(0.5).Seconds()
	t.P95 = total.Latency(0.95).Seconds()
	t.Summary = describeTraffic(t)
	return t
}

func describeTraffic(t ops.Traffic) string {
	period := fmt.Sprintf("%d s", t.Seconds)
	if t.Seconds > 0 && t.Seconds%60 == 0 {
		period = fmt.Sprintf("%d min", t.Seconds/60)
	}
	unknown := "the requests at " + strings.Join(t.Unknown, ", ") + " are unknown"
	requests := fmt.Sprintf("%d requests", t.Requests)
	switch {
	case t.Requests == 0 && len(t.Unknown) > 0:
		return unknown
	case t.Requests == 0:
		return "no requests in the last " + period
	case t.Requests == 1:
		requests = "1 request"
	}
	text := fmt.Sprintf("%s in the last %s, %d failed (%.1f%%), median %s, 95%% within %s", requests, period,
		t.Failed, 100*float64(t.Failed)/float64(t.Requests), formatLatency(t.Median), formatLatency(t.P95))
	if len(t.Unknown) > 0 {
		text += "; " + unknown
	}
	return text
}

func formatLatency(seconds float64) string {
	if seconds >= 1 {
		return fmt.Sprintf("%.1f s", seconds)
	}
	return fmt.Sprintf("%.0f ms", math.Ceil(1000*seconds))
}
