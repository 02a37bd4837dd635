package appdir

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdata/survey"
	"github.com/supvisors/supvisors/internal/config"
)

// This file guards the data of an undeployed app, as if its last version were still in use.

// lastUseFile holds a lastUse. Like preparedFile, it lies in the app's path.
const lastUseFile = ownPrefix + "last-use"

// A lastUse lists the shared paths and state directories that had written files under an app's last version. Once the
// versions are deleted, those files cannot otherwise be distinguished from the initial content of a shared path.
type lastUse struct {
	Shared           []string `json:"shared,omitempty"`
	StateDirectories []string `json:"state_directories,omitempty"`
}

// RecordLastUse runs before an undeploy. s.Dir must have the options of the version in use.
func (s Switch) RecordLastUse(ctx context.Context) error {
	var use lastUse
	items := slices.Concat(s.FindUnlistedLinks(), s.From.Shared)
	w := s.newWalker(ctx, func(p survey.Place) bool { return p == survey.InData })
	w.skips = func(at *site, e entry) bool {
		return at.isShared && findCovering(use.Shared, e.name) != "" || slices.Contains(use.StateDirectories, at.stateDirectory)
	}
	err := w.run(func(f file) error {
		switch item := findCovering(items, f.name); {
		case !f.kind.IsWritten():
		case !f.site.isShared:
			use.StateDirectories = append(use.StateDirectories, f.site.stateDirectory)
		case item != "":
			use.Shared = append(use.Shared, filepath.Clean(item))
		}
		return nil
	})
	if use.Shared == nil && use.StateDirectories == nil {
		return errors.Join(err, s.Dir.removeAll(lastUseFile))
	}
	return errors.Join(err, s.Dir.writeOwnFile(lastUseFile, use))
}

// RecallLastUse makes the first deploy after an undeploy check the paths that RecordLastUse has recorded. The app can
// modify the record, so RecallLastUse ignores any state directory that the parameter own does not list.
func (s *Switch) RecallLastUse(own []string) {
	var use lastUse
	if s.Dir.App == nil || s.Dir.readOwnFile(lastUseFile, &use) != nil {
		return
	}
	last := *s.Dir.App
	last.StateDirectories = nil
	for _, name := range slices.Sorted(slices.Values(own)) {
		if slices.Contains(use.StateDirectories, name) {
			last.StateDirectories = append(last.StateDirectories, config.StateDirectory{Name: name})
		}
	}
	s.From.App, s.lastLinks = &last, use.Shared
}
