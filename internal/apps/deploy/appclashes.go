package deploy

import (
	"fmt"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// This file reports the resources that several apps claim. Conflicts with which an app cannot run are errors of the
// configuration instead.

// manifestResources holds the cluster-wide resources of the manifest with a checksum.
type manifestResources struct {
	sum       string
	resources []resource
}

// readClusterResources returns the cluster-wide resources of all programs in a stored manifest, whichever nodes run
// them. So a node also knows the claims of an app whose nodes are down.
func (a *apps) readClusterResources(name, sum string) ([]resource, error) {
	if cached, ok := a.resources.Load(name); ok && cached.(manifestResources).sum == sum {
		return cached.(manifestResources).resources, nil
	}
	manifest, err := a.readManifest(name, sum)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(a.local.State.Path(""), "plan-*.tmp")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := manifest.write(dir); err != nil {
		return nil, err
	}
	variants, err := config.LoadFolder(dir, a.local.Supervisor.Loaded().Credentials...)
	if err != nil {
		return nil, err
	}
	var found []resource
	for _, v := range variants {
		found = append(found, clusterResources(v.Groups...)...)
	}
	a.resources.Store(name, manifestResources{sum: sum, resources: found})
	return found, nil
}

// findClashes compares the apps in cfg and the apps of the other nodes. The parameter replaced names an app whose
// deployed versions are ignored.
func (a *apps) findClashes(cfg *config.Config, replaced string) []clash {
	c := findClaims(cfg)
	for _, r := range a.rollouts.snapshot().Rollouts {
		name, v := r.Subject.Name(), r.Complete()
		if r.Phase <= rollout.Changing {
			v = r.To
		}
		if rollout.IsOfApp(r) && name != replaced && v.Number > 0 {
			// A node that lacks the manifest is behind, which doctor reports.
			resources, _ := a.readClusterResources(name, v.App.ManifestSum)
			c.add(name, resources...)
		}
	}
	return c.clashes()
}

// warnAboutClashes returns a warning for each resource of another app that the named app claims in cfg.
func (a *apps) warnAboutClashes(cfg *config.Config, name string) (warnings []string) {
	for _, c := range a.findClashes(cfg, name) {
		if i := slices.Index(c.apps, name); i >= 0 {
			warnings = append(warnings, fmt.Sprintf("the app %s uses %s too: give %s its own %s, unless they should share it",
				listNames(slices.Delete(c.apps, i, i+1)), c.resource, name, c.kind))
		}
	}
	return warnings
}

// clashProblems reports the clashes between deployed apps for the doctor command.
func (a *apps) clashProblems() (found []doctor.Problem) {
	for _, c := range a.findClashes(a.local.Supervisor.Loaded(), "") {
		found = append(found, doctor.Problem{
			Severity: doctor.Warning,
			Check:    doctor.Clash,
			Problem:  fmt.Sprintf("several apps use %s: %s", c.resource, listNames(c.apps)),
			Hint:     fmt.Sprintf("give each app its own %s, and deploy again", c.kind),
			Instance: c.resource.String(),
		})
	}
	return append(found, findLostDomains(a.rollouts.snapshot().Rollouts)...)
}
