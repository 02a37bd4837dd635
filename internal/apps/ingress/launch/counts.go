package launch

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// pollReports fetches the counts regularly, which also detects an ingress that hangs.
func (in *instance) pollReports() {
	for {
		select {
		case <-time.After(reportPeriod):
			in.fetchReport()
		case <-in.client.Done():
			return
		}
	}
}

func (in *instance) fetchReport() {
	in.reportMu.Lock()
	defer in.reportMu.Unlock()
	// An inherited ingress keeps its counts until the filter knows their programs.
	in.m.countsMu.Lock()
	req := control.Request{Op: control.Report, TakesCounts: len(in.filter) > 0}
	in.m.countsMu.Unlock()

	stopWatching := in.watchForHang()
	report, err := in.client.Call(context.Background(), req)
	stopWatching()
	if err != nil {
		in.client.Close(err)
		return
	}
	if report.IsRetired && in.m.currentInstance() == in {
		// SIGTERM retires an ingress too. It gets the same deadline as one that the daemon has retired.
		in.stopBeingCurrent()
		in.retire(true)
	}
	in.logErrors(report.Counts.Errors)
	in.deliverCounts(report.Counts)
}

// deliverCounts passes a report to Config.OnCounts.
func (in *instance) deliverCounts(counts route.Counts) {
	m := in.m
	m.countsMu.Lock()
	defer m.countsMu.Unlock()
	counts = in.filter.apply(counts)
	in.open = nil
	for _, c := range counts.Replicas {
		if c.Open > 0 {
			in.open = append(in.open, route.ReplicaCounts{
				App: c.App, Program: c.Program, Replica: c.Replica, Version: c.Version,
				Open: c.Open, OldestOpen: c.OldestOpen,
			})
		}
	}
	for _, other := range m.livingInstances() {
		if other != in {
			counts.Replicas = append(counts.Replicas, other.open...)
		}
	}
	if m.cfg.OnCounts != nil {
		m.cfg.OnCounts(counts)
	}
}

const (
	// In each errorPeriod, the daemon logs one line for each program and status, and at most maxErrorLines.
	errorPeriod   = time.Minute
	maxErrorLines = 20
)

type errorKind struct {
	app, program string
	status       int
}

// logErrors logs why the ingress has answered requests with errors of its own. The caller must hold reportMu.
func (in *instance) logErrors(errors []route.ErrorCount) {
	for _, e := range errors {
		if time.Since(in.errorsSince) >= errorPeriod {
			in.errorsSince = time.Now()
			in.loggedErrors = nil
		}
		if len(in.loggedErrors) == maxErrorLines {
			return
		}
		kind := errorKind{app: control.CleanText(e.App), program: control.CleanText(e.Program), status: e.Status}
		if slices.Contains(in.loggedErrors, kind) {
			continue
		}
		in.loggedErrors = append(in.loggedErrors, kind)
		in.m.cfg.Log.Warn("the ingress could not forward requests", "program", kind.app+":"+kind.program,
			"status", e.Status, "requests", e.Count, "cause", control.CleanText(e.Cause))
	}
}

// A countFilter has the programs and local replicas of the recent tables of an ingress. It keeps a compromised
// ingress from filling the daemon's memory and metrics with names of its choice.
type countFilter map[countKey]*admission

// An admission outlasts its entry in the table, because requests that are open by then are counted later.
type admission struct {
	requestTimeout time.Duration
	// expires is zero while the entry is in the table.
	expires time.Time
}

// lateCountPeriod is how long after the request timeout the counts of a removed entry are still accepted.
const lateCountPeriod = 10 * time.Minute

// A countKey identifies a replica, or a program if replica is empty.
type countKey struct {
	app, program, replica string
	version               int
}

// admit adds the entries of a new table, and forgets those that have expired.
func (f countFilter) admit(table *route.Table) {
	now := time.Now()
	for key, a := range f {
		if a.expires.IsZero() {
			a.expires = now.Add(a.requestTimeout + lateCountPeriod)
		} else if now.After(a.expires) {
			delete(f, key)
		}
	}
	for _, p := range table.Programs {
		a := &admission{requestTimeout: p.RequestTimeout}
		f[countKey{app: p.App, program: p.Name}] = a
		for _, r := range p.Replicas {
			if r.Node == table.Node {
				f[countKey{app: p.App, program: p.Name, replica: r.Name, version: r.Version}] = a
			}
		}
	}
}

// apply returns the plausible counts of known programs and replicas.
func (f countFilter) apply(counts route.Counts) (kept route.Counts) {
	for _, c := range counts.Programs {
		if f[countKey{app: c.App, program: c.Program}] != nil && c.DurationSum >= 0 {
			kept.Programs = append(kept.Programs, c)
		}
	}
	for _, c := range counts.Replicas {
		key := countKey{app: c.App, program: c.Program, replica: c.Replica, version: c.Version}
		if f[key] != nil && c.Replica != "" && c.Open >= 0 {
			kept.Replicas = append(kept.Replicas, c)
		}
	}
	kept.Hops = counts.Hops   // The receiver ignores nodes that are not peers.
	kept.Paths = counts.Paths // The receiver ignores unknown programs, and cleans and limits the paths.
	kept.VersionPaths = counts.VersionPaths
	return kept
}
