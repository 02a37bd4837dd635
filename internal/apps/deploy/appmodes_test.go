package deploy

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state"
)

func TestPathWithoutVersionsGetsTheModesOfTheApp(t *testing.T) {
	for _, hasSafeModes := range []bool{false, true} {
		folder, err := state.OpenFolder(filepath.Join(t.TempDir(), "state"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { folder.Close() })
		p := NewPart(Deps{Env: new(base.Env), State: folder})
		if err := os.MkdirAll(p.apps.path("shop", ""), 0o700); err != nil {
			t.Fatal(err)
		}
		app := config.App{Release: config.Release{Name: "shop", Path: t.TempDir(), UID: -1, GID: -1}}
		version := rollout.Version{Number: 1, App: rollout.AppVersion{HasSafeModes: hasSafeModes}}
		task := rollout.Task{Action: rollout.Adopt, Version: version}
		task.Inventory.Committed = version // The node was restored from a backup.
		dir, err := p.apps.createPath(&app, task)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { dir.Close() })
		if got := dir.HasSafeModes(); got != hasSafeModes {
			t.Errorf("the path has safe modes: got %t, want %t", got, hasSafeModes)
		}
	}
}
