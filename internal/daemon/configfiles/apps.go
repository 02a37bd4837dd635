package configfiles

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
)

// AppsFolder is the folder in the state folder that has the manifest of each version of an app, in NAME/NUMBER. It has
// the same pointer files as SetsFolder.
const AppsFolder = "apps"

// RolloutsFile is the file in the state folder that has the last roll-out of each set, release and app.
const RolloutsFile = "rollouts.json"

// RolloutChangesFile has the subjects that have changed since RolloutsFile was written.
const RolloutChangesFile = "rollout-changes.json"

// SettingsFile is the file in the state folder that has the counts, stops and secrets. Only the daemon's user may read it.
const SettingsFile = "replicas.json"

// InheritanceSuffix follows NAME/NUMBER in the name of the file that has the config.Inheritance of a version.
const InheritanceSuffix = ".inheritance"

// InstalledApps returns, for each app, the version that the given pointer file selects. It returns nil if other users
// could write to the state folder.
func InstalledApps(cfg *config.Config, file string) (apps []config.AppSource) {
	for _, version := range readPointers(cfg, AppsFolder, file) {
		number, _ := strconv.Atoi(filepath.Base(version.Dir)) // A damaged pointer shows as a missing manifest.
		apps = append(apps, config.AppSource{
			Name:        version.Name,
			Version:     number,
			Dir:         version.Dir,
			DefaultPath: DefaultAppPath(cfg, version.Name),

			InheritanceFile: version.Dir + InheritanceSuffix,
		})
	}
	return apps
}

// DefaultAppPath returns the path of an app that has no path option.
func DefaultAppPath(cfg *config.Config, name string) string {
	if cfg.RunsAsRoot() {
		return filepath.Join("/srv", name)
	}
	state := filepath.Clean(statedir.Locate(cfg).Dir)
	return filepath.Join(strings.TrimSuffix(state, ".state")+".apps", name)
}

// WithApp adds app to apps, replacing any app of the same name, and sorts the result by name. It may modify the slice.
func WithApp(apps []config.AppSource, app config.AppSource) []config.AppSource {
	apps = append(slices.DeleteFunc(apps, func(other config.AppSource) bool { return other.Name == app.Name }), app)
	slices.SortFunc(apps, func(a, b config.AppSource) int { return cmp.Compare(a.Name, b.Name) })
	return apps
}

// Apps implements config.Site.
func (LocalSite) Apps(head *config.Config) []config.AppSource { return InstalledApps(head, InUseFile) }

// rejectUnusable applies the checks that need other files than the configuration: rules, and the templates of apps.
func rejectUnusable(cfg *config.Config) (*config.Config, error) {
	for _, t := range cfg.Templates {
		if t.App.Name == "" {
			continue
		}
		_, err := render.Load(&config.Config{Templates: []config.Template{t}})
		if invalid, ok := errors.AsType[*config.Error](err); ok {
			cfg = cfg.RejectApp(t.App.Name, invalid.Problems)
		}
	}
	return rejectRuledReplicas(cfg)
}
