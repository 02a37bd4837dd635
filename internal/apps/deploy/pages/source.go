package pages

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
)

// pageTimeout limits one request for a page, unless request_timeout is shorter.
const pageTimeout = 10 * time.Second

// oldPageFollowUpTimeout is the probe.Visit.FollowUpTimeout for the old version. The new version gets the longer
// pageTimeout, so that a page that was always slow does not fail by chance.
const oldPageFollowUpTimeout = 2 * time.Second

func hasFrontPage(spec *process.Spec) bool {
	_, exists := spec.FrontPage()
	return exists
}

// fetchPage asks a local replica directly, so that the request counts in no statistic of the ingress.
func fetchPage(ctx context.Context, spec *process.Spec, entry domain.Entry, limit time.Duration) rollout.PageResponse {
	status, err := probe.FetchPage(ctx, spec.Replica.Port, entry, min(spec.RequestTimeout, limit))
	if err != nil {
		return rollout.PageResponse{Failure: progress.EscapeControls(err.Error())}
	}
	return rollout.PageResponse{Status: status}
}

// visitPage is like fetchPage, but also finds out whether the page loads completely.
func visitPage(
	ctx context.Context, deps *Deps, spec *process.Spec, entry domain.Entry, followUpTimeout time.Duration,
) rollout.PageResponse {
	result, err := newVisit(deps, spec, entry, followUpTimeout).Run(ctx)
	if err != nil {
		return rollout.PageResponse{Failure: progress.EscapeControls(err.Error())}
	}
	return rollout.PageResponse{
		Status:      result.Status,
		FinalStatus: result.FinalStatus,
		IsComplete:  result.IsComplete,
		Fault:       progress.EscapeControls(result.Fault),
	}
}

func newVisit(deps *Deps, spec *process.Spec, entry domain.Entry, followUpTimeout time.Duration) probe.Visit {
	timeout := min(spec.RequestTimeout, pageTimeout)
	visit := probe.Visit{Port: spec.Replica.Port, Entry: entry, Timeout: timeout, FollowUpTimeout: followUpTimeout}
	visit.ProgramEntries = spec.Domains
	app, _ := deps.Supervisor.Loaded().App(spec.Group)
	for _, web := range app.WebPrograms {
		visit.AppEntries = append(visit.AppEntries, web.Domains...)
	}
	return visit
}

// pageQuery asks a node to request a page from one of its replicas.
type pageQuery struct {
	Replica process.Namespec `json:"replica"`
	Version int              `json:"version"`
	// Entry is a page of the new version. If the replica does not serve that URL, the node requests the
	// replica's own front page.
	Entry domain.Entry `json:"entry,omitzero"`
	// IsVisit makes the node load the whole page and set rollout.PageResponse.IsComplete.
	IsVisit bool `json:"visit,omitempty"`
	// IsOfSiteCheck makes the node respond with the result of fetchSitePage.
	IsOfSiteCheck bool `json:"site_check,omitempty"`
}

// An OldPage holds the responses of the version that a roll-out replaces.
type OldPage struct {
	Rollout rollout.ID `json:"rollout"`
	// Series has the latest responses since the node's trial began.
	Series rollout.PageSeries `json:"series"`

	oldPage07
}

// oldPages asks the replicas of old versions on any node, and remembers their responses for the time after their stop.
type oldPages struct {
	deps *Deps

	mu     sync.Mutex
	byPage map[string]OldPage
}

// A pageID names a page of a program. Its entry is zero for a front page that has not moved.
type pageID struct {
	program process.Namespec
	entry   domain.Entry
}

func (id pageID) key() string {
	return strings.TrimSpace(id.program.String() + " " + id.entry.Location())
}

// lookUp serves oldPagePath. It returns the zero value if no responses are remembered under the key.
func (o *oldPages) lookUp(_ context.Context, key string) OldPage {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.byPage[key]
}

// find returns the responses that this node remembers for a roll-out, or the zero value.
func (o *oldPages) find(r *rollout.Rollout, id pageID) OldPage {
	o.mu.Lock()
	defer o.mu.Unlock()
	if page := o.byPage[id.key()]; page.Rollout == r.ID {
		return page
	}
	return OldPage{}
}

// recallFromEarlierNodes asks the nodes that precede this one in the roll-out, latest first, for the old version's
// responses. It returns the first series that it finds.
func (o *oldPages) recallFromEarlierNodes(ctx context.Context, r *rollout.Rollout, id pageID) rollout.PageSeries {
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	turn := max(slices.Index(r.Nodes, o.deps.NodeName), 0)
	for _, nick := range slices.Backward(r.Nodes[:turn]) {
		page, err := peercall.Call(ctx, o.deps.Peers, nick, oldPagePath, o.lookUp, id.key())
		if err == nil && page.Rollout == r.ID && page.Series.Streak > 0 {
			return page.Series
		}
	}
	return rollout.PageSeries{}
}

func (o *oldPages) remember(r *rollout.Rollout, id pageID, series rollout.PageSeries) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.byPage[id.key()] = OldPage{Rollout: r.ID, Series: series}
}

// ask extends a series by at least one response, and until the old version has shown whether it works. If no old
// replica can be asked, it returns the remembered responses.
func (o *oldPages) ask(ctx context.Context, r *rollout.Rollout, id pageID, series rollout.PageSeries) rollout.PageSeries {
	series = o.askReplicas(ctx, r, id, series)
	if series.Streak > 0 {
		o.remember(r, id, series)
		return series
	}
	series = o.find(r, id).Series
	hasMoved := r.OldPageOf(id.program, id.entry).From != id.program
	if series.Streak == 0 && hasMoved { // Within a program, the gate compares with the siblings instead.
		series = o.recallFromEarlierNodes(ctx, r, id)
		if series.Streak > 0 {
			o.remember(r, id, series)
		}
	}
	return series
}

// askReplicas is like ask, but remembers nothing. It returns the zero value if no old replica can be asked.
func (o *oldPages) askReplicas(
	ctx context.Context, r *rollout.Rollout, id pageID, series rollout.PageSeries,
) rollout.PageSeries {
	front, _ := findWebProgram(o.deps.Supervisor.Loaded(), id.program, r.To.Number).FrontPage()
	q := pageQuery{Entry: cmp.Or(id.entry, front)}
	server := r.OldPageOf(id.program, id.entry).From
	for _, replica := range FindOldReplicas(o.deps.Scheduler.View(), server, r.To.Number) {
		q.Replica, q.Version = replica.Name, replica.Info.Replica.Version
		for {
			// After a good but incomplete response, only the status is requested. The last response is therefore complete
			// only if the good responses before it were.
			q.IsVisit = !series.Last.IsGood() || series.Last.IsComplete
			response := o.askNode(ctx, replica.Nick, q)
			if response == nil {
				break
			}
			series = series.With(*response)
			if series.IsBad() || series.Works() {
				return series
			}
		}
	}
	return rollout.PageSeries{}
}

// askNode returns nil if the node is unreachable, or no longer runs the replica.
func (o *oldPages) askNode(ctx context.Context, nick string, q pageQuery) *rollout.PageResponse {
	ctx, cancel := transit.WithTimeout(ctx, pageTimeout+peerTimeout)
	defer cancel()
	response, err := peercall.Call(ctx, o.deps.Peers, nick, pagePath, o.askLocal, q)
	if err != nil {
		return nil
	}
	return response
}

// askLocal serves pagePath. It returns nil unless the replica has a page, and was RUNNING during the whole request.
func (o *oldPages) askLocal(ctx context.Context, q pageQuery) *rollout.PageResponse {
	p, err := o.deps.Supervisor.Process(q.Replica)
	if err != nil || !p.Spec.HasDomain() || p.Spec.App.Version != q.Version || p.Info.State != process.Running {
		return nil
	}
	switch entry, isServed := domain.Route(p.Spec.ServedDomains(), q.Entry); {
	case isServed:
		q.Entry.IsPlain = entry.IsPlain
	case hasFrontPage(p.Spec):
		q.Entry = p.Spec.MainEntry()
	default:
		return nil
	}
	var response rollout.PageResponse
	switch {
	case q.IsOfSiteCheck:
		response = fetchSitePage(ctx, o.deps, p.Spec, q.Entry)
	case q.IsVisit:
		response = visitPage(ctx, o.deps, p.Spec, q.Entry, oldPageFollowUpTimeout)
		response.Fault = "" // The status can still count against the new version.
	default:
		response = fetchPage(ctx, p.Spec, q.Entry, pageTimeout)
	}
	if ctx.Err() != nil || !isStillRunning(o.deps, &p.Info) {
		return nil
	}
	return &response
}

func isStillRunning(deps *Deps, info *process.Info) bool {
	now, err := deps.Supervisor.Process(info.Namespec())
	return err == nil && now.Info.State == process.Running && now.Info.PID == info.PID
}

// FindOldReplicas returns the RUNNING replicas of a program that lack the new version. Healthy replicas come first,
// because visitors see those. Among them, the local ones come first, because they share this node's outages. For
// the same reason, a local replica that is withheld and tolerated comes before the remote ones.
func FindOldReplicas(v *cluster.View, program process.Namespec, newVersion int) []cluster.ReplicaView {
	p := v.Program(program)
	if p == nil {
		return nil
	}
	var local, withheld, remote, unhealthy []cluster.ReplicaView
	for _, r := range slices.Concat(p.Replicas, p.Surplus) {
		switch {
		case r.Info == nil || r.Info.State != process.Running || r.Info.Replica.Version == newVersion:
		case r.Info.Gate.IsTolerated() && r.Nick == v.Self.Nick:
			withheld = append(withheld, r)
		case r.Info.Gate != process.Gate{} && r.Nick != v.Self.Nick: // Its bad page excuses none on this host.
		case r.Info.Unhealthy != "":
			unhealthy = append(unhealthy, r)
		case r.Nick == v.Self.Nick:
			local = append(local, r)
		default:
			remote = append(remote, r)
		}
	}
	return slices.Concat(local, withheld, remote, unhealthy)
}

// findWebProgram returns the zero value unless cfg has the given version of a program with a domain.
func findWebProgram(cfg *config.Config, program process.Namespec, version int) config.WebProgram {
	app, _ := cfg.App(program.Group)
	for _, web := range app.WebPrograms {
		if web.Name == program.Process && app.Version == version {
			return web
		}
	}
	return config.WebProgram{}
}
