package traffic

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process"
)

// A Recorder holds the traffic of one node. It is safe for concurrent use, and its zero value is ready to use.
type Recorder struct {
	mu       sync.Mutex
	programs map[process.Namespec]*program
	outages  outages
}

// SetTable names the programs and versions to record, and forgets the others. It must be called before the ingress
// gets the table, which is nil if the node has no domain.
func (r *Recorder) SetTable(table *route.Table) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.programs
	r.programs = map[process.Namespec]*program{}
	if table == nil {
		table = &route.Table{}
	}
	r.outages = r.outages.withPeers(table.Peers)
	for _, routed := range table.Programs {
		name := process.Namespec{Group: routed.App, Process: routed.Name}
		p := known[name]
		if p == nil {
			p = &program{
				created: time.Now(),
				total:   route.ProgramCounts{App: routed.App, Program: routed.Name},
				history: history{},
			}
		}
		p.setReplicas(routed.Replicas)
		r.programs[name] = p
	}
}

// Add records a report, whose Open fields replace those of the previous one.
func (r *Recorder) Add(report route.Counts) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for _, p := range r.programs {
		p.clearOpen()
	}
	for _, hop := range report.Hops {
		r.outages.add(now, hop)
	}
	for _, c := range report.Programs {
		if p := r.programs[process.Namespec{Group: c.App, Process: c.Program}]; p != nil {
			p.add(now, c)
		}
	}
	for _, c := range report.Paths {
		if p := r.programs[process.Namespec{Group: c.App, Process: c.Program}]; p != nil {
			current := p.recent.advance(now)
			for _, failed := range c.Failed {
				current.paths.Add(failed)
			}
		}
	}
	for _, c := range report.VersionPaths {
		if v := r.programs[process.Namespec{Group: c.App, Process: c.Program}].findVersion(c.Version); v != nil {
			for _, failed := range c.Failed {
				v.paths.Add(failed)
			}
		}
	}
	for _, c := range report.Replicas {
		if v := r.programs[process.Namespec{Group: c.App, Process: c.Program}].findVersion(c.Version); v != nil {
			v.add(now, c)
		}
	}
}

// Totals returns, for each program, the counts of all requests that have entered at this node.
func (r *Recorder) Totals() (totals []route.ProgramCounts) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.programs {
		totals = append(totals, p.total)
	}
	return totals
}

// Summaries is like Totals for the last five minutes.
func (r *Recorder) Summaries() (summaries []Summary) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for name, p := range r.programs {
		s := Summary{Counts: p.recent.sum(now), Period: min(now.Sub(p.created), recentPeriod)}
		s.Counts.App, s.Counts.Program = name.Group, name.Process
		s.Paths = p.recent.findFailingPaths(p.created, now)
		summaries = append(summaries, s)
	}
	return summaries
}

// LastingFailures returns the programs that keep failing requests although they have a RUNNING replica.
func (r *Recorder) LastingFailures() map[process.Namespec]Failures {
	r.mu.Lock()
	defer r.mu.Unlock()
	failing := map[process.Namespec]Failures{}
	for name, p := range r.programs {
		f, isLasting := p.failures.describe(time.Now())
		f.HasEndedWithVersion = p.haveFailuresEndedWithVersion(time.Now())
		if !isLasting {
			f, isLasting = p.describeStreak(time.Now())
		}
		if isLasting && p.isServing {
			f.Paths = p.recent.findFailingPaths(f.Since, time.Now())
			f.Good = p.goodSpell(time.Now())
			f.regressed = p.regressed.sum(f.Since.Add(-time.Second), time.Now()).Failed
			f.lastRegressed = p.regressed.lastTime()
			f.GoodStart = p.proof.goodStart
			failing[name] = f
		}
	}
	return failing
}

// Replicas returns the sums for the local replicas of a version, since the version has last begun to serve.
func (r *Recorder) Replicas(name process.Namespec, version int) []route.ReplicaCounts {
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.programs[name].findVersion(version); v != nil {
		return slices.Collect(maps.Values(v.replicas))
	}
	return nil
}

// ReplicaPaths returns the requests in Replicas that were not served well.
func (r *Recorder) ReplicaPaths(name process.Namespec, version int) []route.FailedPath {
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.programs[name].findVersion(version); v != nil {
		return slices.Clone(v.paths)
	}
	return nil
}

// A Baseline counts the requests to the version that a roll-out replaces, including the 503s of the ingress itself.
type Baseline struct {
	// Recent covers the last five minutes of the version.
	Recent Tally `json:"recent"`
	// Rollout covers the time since the roll-out began.
	Rollout Tally `json:"rollout"`
}

// Add adds the baseline of another node to b.
func (b *Baseline) Add(other Baseline) {
	b.Recent.Add(other.Recent)
	b.Rollout.Add(other.Rollout)
}

// Share returns the higher of the two shares of failures.
func (b Baseline) Share() float64 { return max(b.Recent.Share(), b.Rollout.Share()) }

// Baseline returns this node's part of the baseline for a roll-out of the given age, which replaces version.
func (r *Recorder) Baseline(name process.Namespec, version int, age time.Duration) (b Baseline) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.programs[name]
	if p == nil {
		return b
	}
	now := time.Now()
	end, sources := now, []series{p.unavailable}
	if v := p.findVersion(version); v != nil {
		sources = append(sources, v.requests)
		if !v.ended.IsZero() {
			end = v.ended
		}
	}
	for _, s := range sources {
		b.Recent.Add(s.sum(end.Add(-recentPeriod), now))
		b.Rollout.Add(s.sum(now.Add(-age), now))
	}
	return b
}
