package pages

import (
	"context"
	"errors"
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

// siteReply is the response of a replica's node to the site check. It includes facts from the app's configuration,
// which the node that runs the check may lack.
type siteReply struct {
	Page rollout.PageResponse `json:"page"`
	// PassesReadyCheck is true if the page does not serve, but the replica passes an HTTP ready_check.
	PassesReadyCheck bool `json:"ready,omitempty"`
	// Wait is the result of pageWaitOf.
	Wait time.Duration `json:"wait"`
}

func frontPageQuery(r cluster.ReplicaView) pageQuery {
	return pageQuery{Replica: r.Name, Version: r.Info.Replica.Version, IsOfSiteCheck: true}
}

// sitePageTimeout limits the request for a page together with its redirects. It is longer than pageTimeout, so that a
// first request that hangs fails with the error message of pageTimeout.
const sitePageTimeout = pageTimeout + time.Second

// fetchSitePage is like fetchPage, but follows redirects, and returns the status that rollout.SiteStatus chooses.
func fetchSitePage(ctx context.Context, deps *Deps, spec *process.Spec, entry domain.Entry) rollout.PageResponse {
	ctx, cancel := context.WithTimeout(ctx, sitePageTimeout)
	defer cancel()
	visit := newVisit(deps, spec, entry, min(spec.RequestTimeout, pageTimeout))
	visit.NeedsOnlyStatus = true
	result, err := visit.Run(ctx)
	if err != nil {
		return rollout.PageResponse{Failure: progress.EscapeControls(err.Error())}
	}
	return rollout.PageResponse{Status: rollout.SiteStatus(result.Status, result.FinalStatus)}
}

// pageWaitOf returns how long a command waits for a good page of a replica before it fails.
func pageWaitOf(cfg *config.Config, spec *process.Spec) time.Duration {
	if findWebProgram(cfg, programOf(spec), spec.App.Version).HasReadyTimeout {
		return spec.ReadyTimeout
	}
	return rollout.DefaultPageWait
}

// askNode returns nil if the node is unreachable, or no longer runs the replica.
func (s SiteCheck) askNode(ctx context.Context, r cluster.ReplicaView) *siteReply {
	ctx, cancel := transit.WithTimeout(ctx, sitePageTimeout+pageTimeout+peerTimeout)
	defer cancel()
	reply, err := peercall.Call(ctx, s.deps.Peers, r.Nick, sitePath, s.askLocal, frontPageQuery(r))
	switch {
	case errors.Is(err, peercall.ErrTooOld):
		return s.askOlderNode(ctx, r)
	case err != nil:
		return nil
	}
	return reply
}

// askLocal serves sitePath.
func (s SiteCheck) askLocal(ctx context.Context, q pageQuery) *siteReply {
	q.IsOfSiteCheck = true // Nodes up to 0.6 do not set it.
	page := s.old.askLocal(ctx, q)
	p, err := s.deps.Supervisor.Process(q.Replica)
	if page == nil || err != nil {
		return nil
	}
	reply := &siteReply{Page: *page, Wait: pageWaitOf(s.deps.Supervisor.Loaded(), p.Spec)}
	if !page.Serves() {
		ctx, cancel := context.WithTimeout(ctx, pageTimeout)
		defer cancel()
		reply.PassesReadyCheck = probe.PassesHTTP(ctx, p.Spec.Ready, p.Spec.HeadersOf(p.Spec.Ready))
	}
	return reply
}

// askOlderNode asks a node with release 0.5 or earlier, which returns only the page. The other fields come from this
// node's configuration. If the program has an HTTP ready_check, a RUNNING replica must have passed it. If this node
// lacks the configuration, askOlderNode assumes that the program has such a check.
func (s SiteCheck) askOlderNode(ctx context.Context, r cluster.ReplicaView) *siteReply {
	page := s.old.askNode(ctx, r.Nick, frontPageQuery(r))
	if page == nil {
		return nil
	}
	reply := &siteReply{Page: *page, PassesReadyCheck: true, Wait: rollout.DefaultPageWait}
	p, _ := s.deps.Scheduler.View().FindReplicas(r.Name)
	cfg := s.deps.Supervisor.Loaded()
	for _, group := range cfg.Groups {
		for _, spec := range group.Specs {
			if p != nil && programOf(spec) == p.Name {
				reply.PassesReadyCheck = spec.Ready.Kind == process.CheckHTTP
				reply.Wait = pageWaitOf(cfg, spec)
			}
		}
	}
	return reply
}
