package metrics

import (
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// filteredGatherer returns a Gatherer that omits the series of processes that the user may not access.
func filteredGatherer(all prometheus.Gatherer, user caller.Caller) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		for _, f := range families {
			f.Metric = slices.DeleteFunc(f.Metric, func(m *dto.Metric) bool { return !maySeeSeries(user, m) })
		}
		return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return len(f.Metric) == 0 }), err
	})
}

// maySeeSeries reports whether the user may see a series, based on its labels.
func maySeeSeries(user caller.Caller, m *dto.Metric) bool {
	labels := map[string]string{}
	for _, l := range m.Label {
		labels[l.GetName()] = l.GetValue()
	}
	if group, ok := labels["group"]; ok {
		return user.MayAccess(process.Namespec{Group: group, Process: labels["name"]}.String())
	}
	if program, ok := labels["program"]; ok {
		return user.MayAccess(process.Namespec{Group: labels["application"], Process: program}.String())
	}
	if _, ok := labels["domain"]; ok { // The series does not say to which app the domain belongs.
		return false
	}
	switch labels["kind"] {
	case rollout.Set: // a deployment set can contain any program
		return false
	case rollout.Release, rollout.App:
		return user.MayAccessAll(labels["name"])
	}
	for _, name := range []string{"application", "pool"} {
		if group, ok := labels[name]; ok {
			return user.MayAccessAll(group)
		}
	}
	return true
}

// serveFiltered serves a scrape for a user who may access only some processes.
func (m *Metrics) serveFiltered(w http.ResponseWriter, r *http.Request, user caller.Caller) {
	select {
	case m.filteredScrapes <- struct{}{}:
		defer func() { <-m.filteredScrapes }()
	default:
		http.Error(w, http.StatusText(http.StatusServiceUnavailable), http.StatusServiceUnavailable)
		return
	}
	promhttp.HandlerFor(filteredGatherer(m, user), promhttp.HandlerOpts{
		ErrorLog:      errorLog{log: m.log},
		ErrorHandling: promhttp.ContinueOnError,
	}).ServeHTTP(w, r)
}
