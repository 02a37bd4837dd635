// Package faults does to real daemons what happens to real hosts: kills, freezes, cut networks, full disks, lack of descriptors and
// memory, garbage, other versions. After each fault the cluster must be what it was before, as its nodes see it and as the OS does.
//
// Its tests take minutes and want a machine of their own, so they only run when E2E is set, as make nightly does.
package faults

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// enabled is the variable of the environment that wants these tests.
const enabled = "E2E"

// daemonFile is the variable of the environment that holds the path of the daemon.
const daemonFile = "FAULTS_BINARY"

// TestMain makes the test binary also the program that the daemons start, and builds the daemon once.
func TestMain(m *testing.M) {
	fakeprog.Dispatch(nil)
	os.Exit(run(m))
}

func run(m *testing.M) int {
	if os.Getenv(enabled) == "" {
		return m.Run() // every test skips
	}
	dir, err := os.MkdirTemp("", "faults")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "supvisors")
	build := exec.Command("go", "build", "-o", file, "../../../supvisors")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "build: %v\n%s", err, out)
		return 1
	}
	os.Setenv(daemonFile, file)
	return m.Run()
}
