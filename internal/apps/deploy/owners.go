package deploy

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// HoldVersions implements supervisor.Rollouts.
func (d *driver) HoldVersions() (release func()) {
	d.switching.RLock()
	return d.switching.RUnlock
}

// OwnedByRollouts implements supervisor.Rollouts. A roll-out owns the groups of its app, set or release until it has
// finished on this node. An app's groups also stay owned while their version differs from the app's version in cfg,
// and those of a set while cfg leaves it out.
func (d *driver) OwnedByRollouts(cfg *config.Config) func(config.Group) bool {
	saved := d.snapshot().Saved
	unfinished := findUnfinished(saved)
	for _, set := range cfg.Sets {
		if set.IsLeftOut {
			unfinished = append(unfinished, rollout.NewSubject(rollout.Set, set.Name))
		}
	}
	return func(g config.Group) bool {
		isOwner := func(s rollout.Subject) bool {
			k, isKnown := d.kinds[s.Kind()]
			return isKnown && k.hasGroup(s.Name(), g)
		}
		return len(saved.Rollouts) > 0 && hasOtherVersion(g, cfg) || slices.ContainsFunc(unfinished, isOwner)
	}
}

// findUnfinished returns the apps, sets and releases whose version this node is changing, or is about to change. A
// phase after Changing does not by itself count as unfinished, because the client may learn that the roll-out has ended
// before this node does.
func findUnfinished(saved rollout.Saved) (subjects []rollout.Subject) {
	for _, r := range saved.Rollouts {
		held := saved.Inventories[r.Subject]
		if r.Phase <= rollout.Changing || held.Trial != nil || held.Unsure {
			subjects = append(subjects, r.Subject)
		}
	}
	return subjects
}

// hasOtherVersion reports whether a group belongs to an app that cfg lacks, or has a process of another version than
// the app in cfg. A spared replica is such a process.
func hasOtherVersion(g config.Group, cfg *config.Config) bool {
	if g.App == "" {
		return false
	}
	app, isInstalled := cfg.App(g.App)
	return !isInstalled || slices.ContainsFunc(g.Specs, func(s *process.Spec) bool { return s.App.Version != app.Version })
}

func (a *apps) hasGroup(name string, g config.Group) bool { return g.App == name }

func (s *sets) hasGroup(name string, g config.Group) bool {
	return strings.HasPrefix(g.Pos.File, s.path(name)+"/") || s.switchedGroups(name)(g.Name)
}

// hasGroup also covers the groups that the node includes from the release's files, because they change with the link.
func (r *releases) hasGroup(name string, g config.Group) bool {
	section, found := r.section(name)
	isIncluded := strings.HasPrefix(g.Pos.File, filepath.Join(section.Path, "current")+"/")
	return found && (isIncluded || slices.ContainsFunc(g.Specs, section.Restarts))
}
