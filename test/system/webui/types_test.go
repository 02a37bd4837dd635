package webui

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// tsc comes with npm ci.
const tsc = "node_modules/.bin/tsc"

// TestTypes checks the scripts with TypeScript: their JSDoc types, and what they read of the documents of the daemon.
func TestTypes(t *testing.T) {
	if _, err := os.Stat(tsc); errors.Is(err, fs.ErrNotExist) {
		t.Skipf("there is no TypeScript: %v; npm ci --ignore-scripts brings it; where there is no network, make test-system ONLY=browser goes on without", err)
	}
	dir := t.TempDir()
	for to, from := range map[string]string{"static": "../../../internal/operate/dashboard/static", "types": "types"} {
		if err := os.CopyFS(filepath.Join(dir, to), os.DirFS(from)); err != nil {
			t.Fatal(err)
		}
	}
	// The types of preact take the place of its file.
	vendor := filepath.Join(dir, "static/vendor/standalone.module")
	if err := errors.Join(os.Remove(vendor+".js"), os.Rename(filepath.Join(dir, "types/preact.d.ts"), vendor+".d.ts")); err != nil {
		t.Fatal(err)
	}
	check := exec.Command(tsc, "--pretty", "false", "-p", filepath.Join(dir, "types"))
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
