// Package buildtest gives tests the programs of this project, built as users get them.
package buildtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

const module = "github.com/supvisors/supvisors/"

// Programs puts the programs of these folders of the repository into dir. It copies those of the folder PROGRAMS, which make test has
// built for all tests, and else builds them.
func Programs(t testing.TB, dir string, folders ...string) {
	t.Helper()
	built := os.Getenv("PROGRAMS")
	build := []string{"go", "build", "-trimpath", "-o", dir + "/"}
	files := []string{"cp", "-t", dir}
	for _, folder := range folders {
		file := filepath.Join(built, filepath.Base(folder))
		os.Stat(file) // so that go test runs the test again when the program has changed
		build = append(build, module+folder)
		files = append(files, file)
	}
	args := build
	if built != "" {
		args = files
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}
