package metrics

import (
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/listeners"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// snapshot is the state of the daemon at the time of a scrape.
type snapshot struct {
	version   string
	state     supervisor.State
	checks    []health.Check
	problems  doctor.List
	processes []supervisor.Counted
	pools     []listeners.Stats
	view      *cluster.View // nil for a standalone supervisor
	programs  []*cluster.ProgramView
	health    node.Health
	versions  []rollout.LocalVersion
	host      *stats.HostSample                // nil if there is no sample
	usage     map[process.Namespec]stats.Point // only processes that have a sample

	credentials []doctor.Credential
	copyAges    map[string]time.Duration
	// certificates holds the expiry of each domain.
	certificates map[string]time.Time
	requests     []route.ProgramCounts
	jobSuccesses map[process.Namespec]time.Time
}

// read collects the published state of the daemon.
func (c Config) read() snapshot {
	f := snapshot{
		version:   c.Version,
		state:     c.Supervisor.State(),
		processes: c.Supervisor.Counted(),
		pools:     c.Supervisor.Pools(),

		jobSuccesses: c.Supervisor.JobSuccesses(),
	}
	if c.Health != nil {
		f.checks = c.Health()
	}
	if c.Problems != nil {
		f.problems = recentProblems(c.Problems)
	}
	if c.CertificateExpiries != nil {
		f.certificates = c.CertificateExpiries()
	}
	if c.CopyAges != nil {
		f.copyAges = c.CopyAges()
	}
	if c.Requests != nil {
		f.requests = c.Requests()
	}
	if c.Credentials != nil {
		f.credentials = c.Credentials()
	}
	if c.Versions != nil {
		f.versions = c.Versions()
	}
	if c.Programs != nil {
		f.programs = c.Programs()
	}
	if c.Node != nil {
		f.view, f.health = c.Node.View(), c.Node.Health()
	}
	if c.Statistics != nil {
		c.addSamples(&f)
	}
	return f
}

// addSamples adds the latest samples of the host and of the running processes to f.
func (c Config) addSamples(f *snapshot) {
	if history := c.Statistics.HostHistory(c.Period); len(history) > 0 {
		f.host = &history[len(history)-1]
	}
	f.usage = map[process.Namespec]stats.Point{}
	for i := range f.processes {
		info := &f.processes[i].Info
		ns := info.Namespec()
		// Compare the PIDs, because a process that has just restarted has no sample yet.
		if h, up := c.Statistics.ProcessHistory(ns.String(), c.Period); up && h.PID == info.PID && len(h.Points) > 0 {
			f.usage[ns] = h.Points[len(h.Points)-1]
		}
	}
}
