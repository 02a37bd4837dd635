package metrics

import (
	"slices"
	"testing"

	dto "github.com/prometheus/client_model/go"

	"github.com/supvisors/supvisors/internal/caller"
)

func TestReplicas(t *testing.T) {
	expect(t, "supvisors_replicas_", own(t, scrape(t, newMetrics(everything, silent()))), map[string]float64{
		`supvisors_replicas_desired{application="shop",program="web"}`: 3,
		`supvisors_replicas_running{application="shop",program="web"}`: 2,
	})
	isOfReplicas := func(f *dto.MetricFamily) bool { return f.GetName() == table[replicasDesired].name }
	for programs, want := range map[string]bool{"shop:*": true, "shop:web*": true, "shop:web_0": false, "db:*": false} {
		families, err := filteredGatherer(newMetrics(everything, silent()), caller.Caller{Programs: programs}).Gather()
		if got := slices.ContainsFunc(families, isOfReplicas); got != want || err != nil {
			t.Errorf("a user with the programs %s sees the series: got %v (%v), want %v", programs, got, err, want)
		}
	}
}
