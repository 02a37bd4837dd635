package deploy

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// AskPagesBefore implements api.Rollouts.
func (p *Part) AskPagesBefore(ctx context.Context, programs []process.Namespec) rollout.PagesBefore {
	return p.pages.SiteCheck().AskBefore(ctx, programs)
}

// CheckSite implements api.Rollouts.
func (p *Part) CheckSite(ctx context.Context, program process.Namespec, before rollout.PagesBefore) (api.SiteResult, error) {
	result, err := p.pages.SiteCheck().Conclude(ctx, []process.Namespec{program}, before)
	return api.SiteResult{Failure: strings.Join(result.Failures, "; "), Warning: strings.Join(result.Warnings, "; ")}, err
}

// WarnAboutPage implements api.Rollouts.
func (p *Part) WarnAboutPage(ctx context.Context, r cluster.ReplicaView) string {
	return p.pages.WarnAboutPage(ctx, r)
}
