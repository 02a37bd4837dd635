package metrics

import (
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// filteredGatherer returns a Gatherer that omits the series of processes that the user may not access.
func only(all prometheus.Gatherer, who caller.Caller) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		for _, f := range families {
			f.Metric = slices.DeleteFunc(f.Metric, func(m *dto.Metric) bool { return !may(who, m) })
		}
		return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return len(f.Metric) == 0 }), err
	})
}

// maySeeSeries reports whether the user may see a series, based on its labels.
func may(who caller.Caller, m *dto.Metric) bool {
	labels := map[string]string{}
	for _, l := range m.Label {
		labels[l.GetName()] = l.GetValue()
	}
	if group, ok := labels["group"]; ok {
		return who.May(process.Namespec{Group: group, Process: labels["name"]}.String())
	}
	switch labels["kind"] {
	case rollout.Set: // a deployment set can contain any program
		return false
	case rollout.Release:
		return who.MayAll(labels["name"])
	}
	for _, name := range []string{"application", "pool"} {
		if group, ok := labels[name]; ok {
			return who.MayAll(group)
		}
	}
	return true
}

// serveFiltered serves a scrape for a user who may access only some processes.
func (m *Metrics) serveOnly(w http.ResponseWriter, r *http.Request, who caller.Caller) {
	select {
	case m.confined <- struct{}{}:
		defer func() { <-m.confined }()
	default:
		http.Error(w, http.StatusText(http.StatusServiceUnavailable), http.StatusServiceUnavailable)
		return
	}
	promhttp.HandlerFor(only(m, who), promhttp.HandlerOpts{
		ErrorLog:      errorLog{m.log},
		ErrorHandling: promhttp.ContinueOnError,
	}).ServeHTTP(w, r)
}
