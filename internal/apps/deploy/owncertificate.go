package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// CheckOwnCertificate implements api.Rollouts.
func (p *Part) CheckOwnCertificate(ctx context.Context) error {
	c := p.collectStatus(ctx)
	for _, node := range c.up {
		if err := c.unreachable[node]; err != nil {
			return failedFault("%s may be too old for %s, and cannot be asked: %v",
				node, settings.OwnCertificate, peerconn.WithoutNode(err))
		}
		if !slices.Contains(c.nodes[node].Features, domainFeature) {
			return failedFault("the release of supvisors on %s is too old for %s: upgrade %[1]s",
				node, settings.OwnCertificate)
		}
	}
	return nil
}
