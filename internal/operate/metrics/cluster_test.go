package metrics

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

// duringReboot is like everything, but a user has shut down the absent node.
func duringReboot() snapshot {
	facts := everything()
	absent := facts.view.Instances[2]
	absent.DownReason.Kind, absent.TickAt = cluster.WasShutDown, epoch
	facts.problems.Problems = append(facts.problems.Problems, awaitingReturn("shop", epoch))
	return facts
}

func TestSeriesOfAbsentNode(t *testing.T) {
	retired := []string{"instance_info"}
	lost := []string{
		"gossip_member_up", "instance_info", "instance_load_ratio", "instance_master", "instance_state",
		"instance_tick_time_seconds", "stream_up",
	}
	planned := slices.Sorted(slices.Values(append([]string{"instance_shutdown_time_seconds"}, lost...)))
	for name, tt := range map[string]struct {
		kind       cluster.DownKind
		self, peer cluster.Availability
		want       []string
	}{
		"lost":               {kind: cluster.WasLost, want: lost},
		"drained, then lost": {kind: cluster.WasLost, peer: cluster.Draining, want: lost},
		"shut down":          {kind: cluster.WasShutDown, want: planned},
		"restarting":         {kind: cluster.WasRestarted, want: planned},
		"revoked":            {kind: cluster.WasRevoked, want: retired},
		"removed":            {kind: cluster.HasLeft, peer: cluster.Gone, want: retired},
		"this node has left": {kind: cluster.WasLost, self: cluster.Gone, want: retired},
	} {
		facts := duringReboot()
		absent := facts.view.Instances[2]
		absent.DownReason.Kind, absent.Availability = tt.kind, tt.peer
		facts.view.Self.Availability = tt.self
		var got []string
		samples := own(t, scrape(t, newMetrics(func() snapshot { return facts }, silent())))
		for _, sample := range slices.Sorted(maps.Keys(samples)) {
			family, labels, _ := strings.Cut(strings.TrimPrefix(sample, "supvisors_"), "{")
			if strings.Contains(labels, absent.Identifier) {
				got = append(got, family)
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got the series %q, want %q", name, got, tt.want)
		}
	}
}
