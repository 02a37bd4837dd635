package deploy

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// keptContent stores what a rollback needs of the earlier versions of one kind of subject.
type keptContent interface {
	// selectKept returns the versions whose content this node should have, among its own and the offered ones.
	selectKept(name string, h rollout.Inventory, offered []rollout.Version) []rollout.Version
	// hasKept reports whether the disk has the content of a version.
	hasKept(name string, v rollout.Version) bool
	// fetchKept copies the content of a version from any node. It runs no command.
	fetchKept(ctx context.Context, name string, v rollout.Version) error
}

func (s *sets) selectKept(_ string, h rollout.Inventory, offered []rollout.Version) []rollout.Version {
	all := h.WithRetained(offered).Retained
	return all[max(0, len(all)-maxRetainedSets):]
}

func (s *sets) hasKept(name string, v rollout.Version) bool { return s.isIntact(name, v) }

func (s *sets) fetchKept(ctx context.Context, name string, v rollout.Version) error {
	request := rollout.Request{Subject: rollout.NewSubject(rollout.Set, name)}
	return s.download(ctx, rollout.Task{Version: v, Rollout: rollout.Rollout{Request: request}})
}

func (r *releases) selectKept(name string, h rollout.Inventory, offered []rollout.Version) []rollout.Version {
	dir, err := r.open(name)
	if err != nil {
		return nil
	}
	defer dir.Close()
	return selectKeptIn(dir, h, offered)
}

func (r *releases) hasKept(name string, v rollout.Version) bool { return r.hasArchive(name, v) }

func (s *versionStore) fetchKept(ctx context.Context, name string, v rollout.Version) error {
	file, err := s.storeArchive(ctx, name, v, "", "")
	if err != nil {
		return err
	}
	return file.Close()
}

func (a *apps) selectKept(name string, h rollout.Inventory, offered []rollout.Version) []rollout.Version {
	app, isHere := a.local.Supervisor.Loaded().App(name)
	if !isHere {
		return nil
	}
	dir, err := a.openDir(app.Release)
	if err != nil {
		return nil
	}
	defer dir.Close()
	return selectKeptIn(dir, h, offered)
}

func (a *apps) hasKept(name string, v rollout.Version) bool {
	_, err := a.readManifest(name, v.App.ManifestSum)
	return err == nil && a.hasArchive(name, v)
}

func (a *apps) fetchKept(ctx context.Context, name string, v rollout.Version) error {
	for _, sum := range []string{v.App.AdminSum, v.App.ManifestSum} {
		if err := a.storeManifest(ctx, name, sum, ""); err != nil {
			return err
		}
	}
	return a.versionStore.fetchKept(ctx, name, v)
}

// selectKeptIn applies the keep option. It declines an offered version if a folder has its number, because the node
// would take that folder's unknown files for the version.
func selectKeptIn(dir appdir.Dir, h rollout.Inventory, offered []rollout.Version) []rollout.Version {
	offered = slices.DeleteFunc(slices.Clone(offered), func(v rollout.Version) bool { return dir.Has(v.Number) })
	return retainedVersions(h.WithRetained(offered), dir.Keep)
}
