package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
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
	for app, want := range map[process.App]bool{
		{}:                         false,
		{Name: "shop", Version: 2}: false,
		{Name: "shop", Version: 1}: true,
		{Name: "gone", Version: 1}: true,
	} {
		g := config.Group{App: app.Name, Specs: []*process.Spec{{App: app}}}
		if got := hasOtherVersion(g, cfg); got != want {
			t.Errorf("%+v: got %v, want %v", app, got, want)
		}
	}
}
