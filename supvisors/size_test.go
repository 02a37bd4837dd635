package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

// maxSize is what the daemon may have as it is delivered, in bytes.
const maxSize = 38_000_000

// The daemon stays small enough for an edge box. The largest single cost is text/template, for which the linker keeps every exported method
// (3 MB). What else makes it larger: html/template, debug/buildinfo (0.7 MB), and slices.SortFunc of large structs, of which each type has its own 15 to 30 KB, while sort.Slice has one body for all.
func TestSize(t *testing.T) {
	if runtime.GOARCH != "amd64" || testing.Short() {
		t.Skip("measured on amd64")
	}
	path := filepath.Join(t.TempDir(), "supvisors")
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s -w", "-o", path, ".")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if info.Size() > maxSize {
		t.Errorf("%d bytes, and %d are allowed; go tool nm -size -sort size tells what there is", info.Size(), maxSize)
	}
	t.Logf("%d bytes", info.Size())
}
