package deploy

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/deploy/pages"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// BeginSiteCheck implements api.Rollouts.
func (p *Part) BeginSiteCheck(ctx context.Context, programs []process.Namespec) api.SiteCheck {
	before := p.pages.SiteCheck().AskBefore(ctx, programs)
	return func(ctx context.Context, program process.Namespec) (api.SiteResult, error) {
		result, err := p.pages.SiteCheck().Conclude(ctx, []process.Namespec{program}, pages.SiteTerms{Before: before})
		return api.SiteResult{Failure: strings.Join(result.Failures, "; "), Warning: strings.Join(result.Warnings, "; ")}, err
	}
}

// WarnAboutPage implements api.Rollouts.
func (p *Part) WarnAboutPage(ctx context.Context, r cluster.ReplicaView) string {
	return p.pages.WarnAboutPage(ctx, r)
}
