package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// requests emits the counts of the ingress. Each class has a series from the start, so that a rate includes its first
// requests.
func (s sink) requests(programs []route.ProgramCounts) {
	for _, p := range programs {
		for i, count := range p.Classes {
			s.put(ingressRequests, float64(count), p.App, p.Program, strconv.Itoa(i+1)+"xx")
		}
		s.put(ingressAbandoned, float64(p.Abandoned), p.App, p.Program)
		var count uint64
		buckets := map[float64]uint64{}
		for i, n := range p.Durations {
			count += n
			if i < len(route.DurationBounds) {
				buckets[route.DurationBounds[i].Seconds()] = count
			}
		}
		desc := s.descs[ingressDuration]
		m, err := prometheus.NewConstHistogram(desc, count, p.DurationSum.Seconds(), buckets, p.App, p.Program)
		if err != nil {
			m = prometheus.NewInvalidMetric(desc, err)
		}
		s.ch <- m
	}
}
