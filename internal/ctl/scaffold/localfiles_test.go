package scaffold

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

func TestTrackedFilesAreCode(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	tracked := files{
		"package.json": "{}", "server.js": "", "node_modules/own/a.js": "", "towns.db": sqliteMagic,
		"data/search.sqlite": sqliteMagic, ".env": "TOWNS=towns.db",
	}
	folder := writeProject(t, "shop", tracked)
	must(t, exec.Command("git", "-C", folder, "init").Run())
	must(t, exec.Command("git", "-C", folder, "add", "--force", ".").Run())
	must(t, os.WriteFile(filepath.Join(folder, "local.db"), nil, 0o644))
	_, v := createAndLoad(t, folder)
	uploads := listUploads(t, folder, v.App)
	for name := range tracked {
		if got := slices.Contains(uploads, name); got != (name != ".env") {
			t.Errorf("%s is uploaded: %v", name, got)
		}
	}
	if slices.Contains(uploads, "local.db") || len(v.App.Shared) > 0 {
		t.Errorf("the uploads are %q, and shared is %q; want no local.db, and nothing shared", uploads, v.App.Shared)
	}
}
