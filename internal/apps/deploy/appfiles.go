package deploy

import (
	"context"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rpc"
)

// checkReadable returns a BAD_NAME fault unless name is an app whose versions the caller may see.
func (a *apps) checkReadable(ctx context.Context, name string) error {
	if checkAppScope(ctx, name) != nil || rolloutFor(a.rollouts.snapshot().Rollouts, a.subject(name)).To.Number == 0 {
		return rpc.NewFault(rpc.BadName, "this user has no access to the app "+name)
	}
	return nil
}

// manifestSums maps the numbers of an app's versions to their manifests. If the sides of a partition have used a number
// twice, a kept version takes precedence over a failed one.
func (p *Part) manifestSums(ctx context.Context, name string) map[int]string {
	sums := map[int]string{}
	for _, v := range p.apps.collectFailed(ctx, name) {
		sums[v.Number] = v.ManifestSum
	}
	c := p.collectStatusFor(ctx, name)
	var versions []rollout.Version
	for _, node := range slices.Sorted(maps.Keys(c.nodes)) {
		versions = append(versions, c.keptVersions(node, p.apps.subject(name))...)
	}
	r := rolloutFor(c.rollouts, p.apps.subject(name))
	for _, v := range append(versions, r.To, r.Complete()) {
		sums[v.Number] = v.App.ManifestSum
	}
	return sums
}

// AppFiles implements api.AppVersions.
func (p *Part) AppFiles(ctx context.Context, name string, numbers []int) (texts [][]byte, err error) {
	if err := p.apps.checkReadable(ctx, name); err != nil {
		return nil, err
	}
	sums := p.manifestSums(ctx, name)
	for _, number := range numbers {
		if sums[number] == "" {
			return nil, failedFault("no node keeps version %d of %s", number, name)
		}
		manifest, err := p.apps.fetchManifest(ctx, name, sums[number], p.deps.NodeName)
		if err != nil {
			return nil, failedFault("version %d: %v", number, err)
		}
		texts = append(texts, config.UnmarkAppFile(manifest[config.AppFile]))
	}
	return texts, nil
}
