package metrics

import (
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// collector converts a snapshot of the daemon into constant Prometheus metrics.
type collector struct {
	read  func() snapshot
	descs [families]*prometheus.Desc // nil for families that have their own collector
}

func newCollector(read func() snapshot) *collector {
	c := &collector{read: read}
	for s, row := range table {
		switch series(s) {
		case rpcDuration, rpcFaults: // these are collected by their own metric vectors
		default:
			c.descs[s] = prometheus.NewDesc(row.name, row.help, row.labels, nil)
		}
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range c.descs {
		if d != nil {
			ch <- d
		}
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	f, out := c.read(), sink{descs: &c.descs, ch: ch}
	out.put(buildInfo, 1, f.version)
	out.put(daemonState, float64(f.state))
	for _, check := range f.checks {
		out.flag(healthCheck, check.OK, check.Name)
	}
	out.problems(f.problems)
	for _, c := range f.credentials {
		out.put(credentialExpiry, seconds(c.Expires), string(c.Kind), c.Name)
		out.flag(credentialExpiring, c.IsDue(time.Now()), string(c.Kind), c.Name)
	}
	for domain, expires := range f.certificates {
		out.put(certificateExpiry, seconds(expires), domain)
	}
	for app, age := range f.copyAges {
		out.put(dataCopyAge, age.Seconds(), app)
	}
	out.processes(f.processes)
	out.placements(f.processes, f.view)
	out.pools(f.pools)
	out.replicas(f.programs)
	for name, ended := range f.jobSuccesses {
		out.put(jobLastSuccess, seconds(ended), name.Group, name.Process)
	}
	out.rollouts(f.versions)
	out.requests(f.requests)
	if f.view != nil {
		out.cluster(f.view)
		out.applications(f.view)
		out.health(f.view, f.health)
	}
	if f.host != nil {
		out.host(f.host)
	}
	out.usage(f.usage)
}

// sink receives the metrics of one scrape.
type sink struct {
	descs *[families]*prometheus.Desc
	ch    chan<- prometheus.Metric
}

// put emits one sample. It repairs label values, because configured names may be arbitrary bytes and Prometheus
// requires UTF-8.
func (s sink) put(family series, value float64, labels ...string) {
	for i := range labels {
		labels[i] = strings.ToValidUTF8(labels[i], "\uFFFD")
	}
	m, err := prometheus.NewConstMetric(s.descs[family], table[family].kind, value, labels...)
	if err != nil {
		m = prometheus.NewInvalidMetric(s.descs[family], err)
	}
	s.ch <- m
}

// flag emits a boolean as 1 or 0.
func (s sink) flag(family series, on bool, labels ...string) {
	value := 0.0
	if on {
		value = 1
	}
	s.put(family, value, labels...)
}

// seconds returns the seconds since the Epoch.
func seconds(t time.Time) float64 { return float64(t.UnixNano()) / float64(time.Second) }
