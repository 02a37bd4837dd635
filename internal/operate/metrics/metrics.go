package metrics

import (
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// maxScrapes is the maximum number of concurrent scrapes. Further requests get a 503 response.
const maxScrapes = 8

// unknownMethod is the label value for calls of methods that do not exist.
const unknownMethod = "unknown"

// buckets are the histogram bounds for RPC durations, in seconds. Most calls are served from memory, but some
// wait for a process.
var buckets = []float64{.0005, .001, .005, .01, .05, .1, .5, 1, 5, 10, 60}

// Config holds the data sources of the metrics.
type Config struct {
	Supervisor *supervisor.Supervisor
	Node       *node.Node       // nil for a standalone supervisor
	Statistics *stats.Collector // nil if statistics are unavailable
	// Period selects the integration period of Statistics to export, normally the shortest.
	Period   time.Duration
	Health   func() []health.Check         // nil if there are no health checks
	Versions func() []rollout.LocalVersion // nil if there are no roll-outs
	Programs func() []*cluster.ProgramView // nil if there are no replicas
	Problems doctor.Lister                 // may be nil
	More     []prometheus.Collector        // collectors of other daemon components
	Version  string                        // the daemon's version
	Log      *slog.Logger

	Credentials func() []doctor.Credential // nil if nothing expires

	CopyAges            func() map[string]time.Duration // nil without apps
	CertificateExpiries func() map[string]time.Time     // nil without an ingress
	Requests            func() []route.ProgramCounts    // nil without an ingress
}

// Metrics collects and serves the daemon's Prometheus metrics. It is safe for concurrent use.
type Metrics struct {
	registry        func() *prometheus.Registry // created lazily by the first scrape
	log             *slog.Logger
	durations       *prometheus.HistogramVec
	faults          *prometheus.CounterVec
	filteredScrapes chan struct{} // semaphore for scrapes by restricted users
}

// New returns the metrics of a daemon.
func New(cfg Config) *Metrics { return newMetrics(cfg.read, cfg.Log, cfg.More...) }

// newMetrics returns Metrics that call read on each scrape.
func newMetrics(read func() snapshot, log *slog.Logger, more ...prometheus.Collector) *Metrics {
	m := &Metrics{log: log, filteredScrapes: make(chan struct{}, maxScrapes)}
	row := table[rpcDuration]
	m.durations = prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: row.name, Help: row.help, Buckets: buckets},
		row.labels)
	row = table[rpcFaults]
	m.faults = prometheus.NewCounterVec(prometheus.CounterOpts{Name: row.name, Help: row.help}, row.labels)
	m.registry = sync.OnceValue(func() *prometheus.Registry {
		registry := prometheus.NewRegistry()
		registry.MustRegister(newCollector(read), m.durations, m.faults, collectors.NewGoCollector(),
			collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		registry.MustRegister(more...)
		return registry
	})
	return m
}

// Gather implements prometheus.Gatherer.
func (m *Metrics) Gather() ([]*dto.MetricFamily, error) { return m.registry().Gather() }

// Handler returns the handler for /metrics. It ignores the request path.
func (m *Metrics) Handler() http.Handler {
	// Continue on errors, so that one invalid series does not hide all others.
	scrape := promhttp.HandlerFor(m, promhttp.HandlerOpts{
		ErrorLog:            errorLog{log: m.log},
		ErrorHandling:       promhttp.ContinueOnError,
		MaxRequestsInFlight: maxScrapes,
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed)
			return
		}
		if user := caller.From(r.Context()); user.Programs != "" {
			m.serveFiltered(w, r, user)
			return
		}
		scrape.ServeHTTP(w, r)
	})
}

// ObserveRPC records the duration and fault code (0 for success) of a call through an API, "xmlrpc" or "rest".
// The method is empty if it does not exist.
func (m *Metrics) ObserveRPC(api, method string, d time.Duration, fault int) {
	if method == "" {
		method = unknownMethod
	}
	m.durations.WithLabelValues(api, method).Observe(d.Seconds())
	if fault != 0 {
		m.faults.WithLabelValues(api, method, strconv.Itoa(fault)).Inc()
	}
}

// errorLog forwards the errors of promhttp to the daemon's log.
type errorLog struct{ log *slog.Logger }

// Println implements promhttp.Logger.
func (l errorLog) Println(v ...any) {
	l.log.Error("metrics are not complete, because some could not be collected or sent", "error", fmt.Sprint(v...))
}
