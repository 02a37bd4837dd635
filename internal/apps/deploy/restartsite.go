package deploy

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// AskPagesBefore implements api.Rollouts.
func (p *Part) AskPagesBefore(ctx context.Context, programs []process.Namespec) rollout.PagesBefore {
	return p.newSiteCheck().askBefore(ctx, programs)
}

// CheckSite implements api.Rollouts.
func (p *Part) CheckSite(ctx context.Context, program process.Namespec, before rollout.PagesBefore) (api.SiteResult, error) {
	result, err := p.newSiteCheck().conclude(ctx, []process.Namespec{program}, before)
	return api.SiteResult{Failure: strings.Join(result.failures, "; "), Warning: strings.Join(result.warnings, "; ")}, err
}
