//go:build linux

package main

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
)

// earlierRelease is the commit of 0.5, the last release whose RPM had only Debian's paths. Its daemon is too old for an
// upgrade in place.
const earlierRelease = "c0bfcd34"

// buildEarlier builds the packages of earlierRelease with that release's own tool, and returns their folder. It needs
// the buildDir of buildTwice.
var buildEarlier = sync.OnceValues(func() (string, error) {
	clone := filepath.Join(buildDir, "earlier")
	if _, err := runCommand(exec.Command("git", "clone", "--quiet", "--no-checkout", "../..", clone)); err != nil {
		return "", err
	}
	if _, err := runCommand(exec.Command("git", "-C", clone, "checkout", "--quiet", earlierRelease)); err != nil {
		return "", err
	}
	_, err := goTool(filepath.Join(clone, "tools"), nil, "run", "./package", "-packages", "-arch", runtime.GOARCH)
	return filepath.Join(clone, "bin", "dist"), err
})

// findEarlierPackage returns the path of the one package of earlierRelease whose name matches pattern.
func findEarlierPackage(t *testing.T, pattern string) string {
	t.Helper()
	mustMake(t)
	dir, err := buildEarlier()
	if err != nil {
		t.Fatal(err)
	}
	found, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	return found[0]
}

// wantRefusal checks that the command install fails beside an old daemon, and changes neither the binaries, the pids of
// the daemon and the program clock, nor what the command query prints about the package.
func wantRefusal(t *testing.T, install, query string) {
	t.Helper()
	describe := query + "; sha256sum /usr/bin/supvisors /usr/bin/supervisorctl; supervisorctl pid; supervisorctl pid clock"
	before := shell(t, describe)
	if printed := shell(t, "! "+install); !strings.Contains(printed, "This host runs Supvisors 0.") {
		t.Error("the refusal does not name the release of the daemon")
	}
	wantOutput(t, describe, before)
}
