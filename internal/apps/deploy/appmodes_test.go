package deploy

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/state"
)

// newAppsOfShop returns the apps of a node that has a state folder for the app shop.
func newAppsOfShop(t *testing.T) *apps {
	folder, err := state.OpenFolder(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { folder.Close() })
	p := NewPart(Deps{Env: new(base.Env), State: folder, Gate: auth.NewGate(nil)})
	if err := os.MkdirAll(p.apps.path("shop", ""), 0o700); err != nil {
		t.Fatal(err)
	}
	return &p.apps
}

func TestPathWithoutVersionsGetsTheModesOfTheApp(t *testing.T) {
	safe := rollout.AppVersion{HasSafeModes: true}
	closed := rollout.AppVersion{HasSafeModes: true, HasClosedCode: true}
	for _, test := range []struct {
		name                     string
		version                  rollout.AppVersion
		action                   rollout.Action
		hasCode                  bool
		wantSafe, wantClosedCode bool
	}{
		{name: "an app without safe modes", action: rollout.Adopt},
		{name: "an app with open code", version: safe, action: rollout.Adopt, wantSafe: true},
		{name: "an app with closed code", version: closed, action: rollout.Adopt, wantSafe: true, wantClosedCode: true},
		{name: "a new app under 0.7", version: safe, action: rollout.Prepare, wantSafe: true, wantClosedCode: true},
		{name: "a path with versions", version: closed, action: rollout.Prepare, hasCode: true},
	} {
		app := config.App{Release: config.Release{Name: "shop", Path: t.TempDir(), UID: -1, GID: -1}}
		code := filepath.Join(app.Path, config.AppVersionsFolder)
		err := errors.Join(os.Mkdir(code, 0o755), os.Chmod(code, 0o755))
		if test.hasCode {
			err = errors.Join(err, os.Mkdir(filepath.Join(code, "7"), 0o755))
		}
		if err != nil {
			t.Fatal(err)
		}
		version := rollout.Version{Number: 1, App: test.version}
		task := rollout.Task{Action: test.action, Version: version}
		task.Inventory.Committed = version // The node was restored from a backup.
		dir, err := newAppsOfShop(t).createPath(&app, task)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { dir.Close() })
		info, err := os.Stat(code)
		if err != nil {
			t.Fatal(err)
		}
		if isClosed := info.Mode()&0o004 == 0; dir.HasSafeModes() != test.wantSafe || isClosed != test.wantClosedCode {
			t.Errorf("%s: safe modes: %t, closed code: %t; want %t and %t",
				test.name, dir.HasSafeModes(), isClosed, test.wantSafe, test.wantClosedCode)
		}
	}
}
