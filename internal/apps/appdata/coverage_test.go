package appdata

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

func TestLinksOutOfSharedAreFound(t *testing.T) {
	app := config.App{Release: config.Release{Path: t.TempDir(), UID: -1, Shared: []string{"a/", "in/", "out/", "none"}}}
	shared := filepath.Join(app.Path, config.AppSharedFolder)
	err := errors.Join(os.MkdirAll(shared+"/a", 0o755), os.Symlink("a", shared+"/in"), os.Symlink(t.TempDir(), shared+"/out"))
	if err != nil {
		t.Fatal(err)
	}
	if got := findOutwardLinks(app); len(got) != 1 || filepath.Base(got[0]) != "out" {
		t.Errorf("got %q, want only the link out", got)
	}
}

func TestStateDirectoryOfAnotherProgramIsNotReplaced(t *testing.T) {
	app := config.App{Release: config.Release{Name: "shop"}, StateDirectories: []config.StateDirectory{{Name: "a/b"}}}
	for folder, isRefused := range map[string]bool{"a": true, "a/b": true, "a/b/c": true, "a/c": false} {
		spec := &process.Spec{Group: "other", Name: "other"}
		spec.Protection.State = []string{folder}
		if err := checkSoleUser(app, []config.Group{{Specs: []*process.Spec{spec}}}); (err != nil) != isRefused {
			t.Errorf("%s: got %v, want a refusal: %t", folder, err, isRefused)
		}
	}
}
