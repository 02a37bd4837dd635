package pages

import (
	"context"
	"maps"
	"net/http"

	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// These are the HTTP endpoints that the judges of the nodes call on each other.
const (
	pagePath      = "/cluster/rollout/page"
	finalPagePath = "/cluster/rollout/final-page"
	sitePath      = "/cluster/rollout/site"
	oldPagePath   = "/cluster/rollout/old-page"
)

// peerTimeout is how long a node may take to respond, in addition to the time for requesting a page.
const peerTimeout = transit.MinTimeout

// Deps holds the dependencies of a Judge. All fields are required.
type Deps struct {
	NodeName   string
	Log        interface{ Warn(msg string, args ...any) }
	Supervisor *supervisor.Supervisor
	Scheduler  Scheduler
	Peers      peercall.Client
	// LatestRollout returns the latest roll-out of an app, or the zero value.
	LatestRollout func(app string) rollout.Rollout
	// FindLinkCheck returns a function that fails if the version on trial has lost a link to a shared path. If no new
	// version of the subject is on trial, that function never fails.
	FindLinkCheck func(rollout.Subject) func(context.Context) error
	// HasShownPages reports whether any visitor has got a successful response from a version of a program, on any node.
	HasShownPages func(ctx context.Context, program process.Namespec, version int) bool
}

// Scheduler is the part of clusternode.Scheduler that shows the replicas and stores the results of site checks.
type Scheduler interface {
	View() *cluster.View
	Watch(size int) *node.Watch
	Ask(context.Context, cluster.Request) (any, error)
}

// A Judge requests the pages of replicas on any node, and remembers those of replicas that have stopped. Each node has
// one Judge. It is safe for concurrent use.
type Judge struct {
	deps  *Deps
	old   oldPages
	final finalPages
}

// NewJudge returns a Judge that remembers no pages yet.
func NewJudge(deps Deps) *Judge {
	return &Judge{
		deps:  &deps,
		old:   oldPages{deps: &deps, byPage: map[string]OldPage{}},
		final: finalPages{byReplica: map[process.Namespec]finalPage{}},
	}
}

// ServePeers calls handle for each endpoint that the judges of other nodes need.
func (j *Judge) ServePeers(handle func(path string, h http.Handler)) {
	handle(pagePath, peercall.Handler(j.old.askLocal))
	handle(sitePath, peercall.Handler(j.SiteCheck().askLocal))
	handle(oldPagePath, peercall.Handler(j.old.lookUp))
	handle(finalPagePath, peercall.Handler(j.final.recall))
}

// Retain forgets the responses of old versions, except those for the given roll-outs.
func (j *Judge) Retain(rollouts map[rollout.ID]bool) {
	j.old.mu.Lock()
	defer j.old.mu.Unlock()
	maps.DeleteFunc(j.old.byPage, func(_ string, page OldPage) bool { return !rollouts[page.Rollout] })
}

// Save returns the responses of old versions for an upgrade in place.
func (j *Judge) Save() map[string]OldPage {
	j.old.mu.Lock()
	defer j.old.mu.Unlock()
	return maps.Clone(j.old.byPage)
}

// Restore takes over the result of Save after an upgrade in place.
func (j *Judge) Restore(saved map[string]OldPage) {
	j.old.mu.Lock()
	defer j.old.mu.Unlock()
	maps.Copy(j.old.byPage, saved)
}
