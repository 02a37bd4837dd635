package buildtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

const module = "github.com/supvisors/supvisors/"

// Programs puts the binaries of the given repository folders into dir. If the environment variable PROGRAMS
// names a directory of prebuilt binaries, as it does under "make test", they are copied from there. Otherwise
// they are built.
func Programs(t testing.TB, dir string, folders ...string) {
	t.Helper()
	built := os.Getenv("PROGRAMS")
	build := []string{"go", "build", "-trimpath", "-o", dir + "/"}
	files := []string{"cp", "-t", dir}
	for _, folder := range folders {
		file := filepath.Join(built, filepath.Base(folder))
		// The go command caches test results. Calling Stat makes the result depend on the binary.
		os.Stat(file)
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
