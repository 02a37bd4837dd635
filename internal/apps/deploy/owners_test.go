package deploy

import (
	"log/slog"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
)

func TestFindUnfinished(t *testing.T) {
	shop := rollout.NewSubject(rollout.App, "shop")
	onTrial := rollout.Inventory{Trial: &rollout.Trial{}}
	for name, tt := range map[string]struct {
		phase rollout.Phase
		held  rollout.Inventory
		want  int
	}{
		"before the node's turn":  {phase: rollout.Changing, want: 1},
		"before its commit":       {phase: rollout.Committing, held: onTrial, want: 1},
		"after its commit":        {phase: rollout.Committing},
		"after a missed rollback": {phase: rollout.RolledBack, held: onTrial, want: 1},
		"during a catch-up":       {phase: rollout.Done, held: rollout.Inventory{Unsure: true}, want: 1},
		"at rest":                 {phase: rollout.Done},
	} {
		r := rollout.Rollout{Phase: tt.phase}
		r.Subject = shop
		got := findUnfinished(rollout.Saved{
			Rollouts:    []rollout.Rollout{r},
			Inventories: map[rollout.Subject]rollout.Inventory{shop: tt.held},
		})
		if len(got) != tt.want {
			t.Errorf("%s: got %v, want %d subjects", name, got, tt.want)
		}
	}
}

func TestHasOtherVersion(t *testing.T) {
	cfg := &config.Config{Apps: []config.App{{Release: config.Release{Name: "shop"}, Version: 2}}}
	for app, want := range map[*process.App]bool{
		{}:                         false,
		{Name: "shop", Version: 2}: false,
		{Name: "shop", Version: 1}: true,
		{Name: "gone", Version: 1}: true,
	} {
		g := config.Group{App: app.Name, Specs: []*process.Spec{{App: *app}}}
		if got := hasOtherVersion(g, cfg); got != want {
			t.Errorf("%+v: got %v, want %v", app, got, want)
		}
	}
}

func TestUpdateSparesGroupsOfLeftOutSet(t *testing.T) {
	folder := state.NewFolder(state.FolderConfig{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(folder.Close)
	s := &sets{templateWriter: templateWriter{local: &localNode{State: folder}}}
	d := &driver{kinds: map[string]subjectKind{rollout.Set: s}}
	d.latest.Store(&snapshot{})
	isOwned := d.OwnedByRollouts(&config.Config{Sets: []config.Set{{Name: "lost", IsLeftOut: true}, {Name: "main"}}})
	for name, want := range map[string]bool{"lost": true, "main": false} {
		var g config.Group
		g.Pos.File = s.path(name, "1", "a.conf")
		if got := isOwned(g); got != want {
			t.Errorf("the group of the set %s is spared: got %t, want %t", name, got, want)
		}
	}
}
