package deploy

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state"
)

func TestOnlyMarkedPathsGetSafeModes(t *testing.T) {
	for isNew, want := range map[bool]fs.FileMode{false: 0o644, true: 0o640} {
		dir, err := openAppDir(config.Release{Path: t.TempDir(), UID: -1, GID: -1})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { dir.Close() })
		dir.app = new(config.App)
		const file = sharedFolder + "/.env"
		err = errors.Join(dir.makeFolder(sharedFolder), dir.WriteFile(file, nil, 0o644), dir.Chmod(file, 0o644))
		if isNew {
			err = errors.Join(err, dir.enableSafeModes())
		}
		err = errors.Join(err, dir.admitUsers())
		info, statErr := dir.Stat(file)
		if err := errors.Join(err, statErr); err != nil {
			t.Fatal(err)
		}
		if info.Mode() != want {
			t.Errorf("new path: %t: got the mode %v, want %v", isNew, info.Mode(), want)
		}
	}
}

func TestPathWithoutVersionsGetsTheModesOfTheApp(t *testing.T) {
	for _, hasSafeModes := range []bool{false, true} {
		folder, err := state.OpenFolder(filepath.Join(t.TempDir(), "state"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { folder.Close() })
		var p Part
		p.deps = &Deps{State: folder}
		p.connectKinds()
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
		if got := dir.hasSafeModes(); got != hasSafeModes {
			t.Errorf("the path has safe modes: got %t, want %t", got, hasSafeModes)
		}
	}
}
