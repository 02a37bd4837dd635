package main

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// programs are the two that users install, and those that the examples run.
var programs = []string{"./supvisors", "./supervisorctl", "./examples/shop", "./examples/plant",
	"./examples/quickstart/demo"}

// compile puts the programs into the tree's bin. Everybody gets the stamp of the commit, whatever GOFLAGS says.
func compile(root, tree string, arch architecture) error {
	bin, err := filepath.Abs(filepath.Join(tree, "bin"))
	if err != nil {
		return err
	}
	args := append([]string{"build", "-buildvcs=true", "-trimpath", "-ldflags=-s -w", "-o", bin + "/"}, programs...)
	_, err = goTool(root, []string{"GOOS=linux", "GOARCH=" + arch.goarch, "GOARM=" + arch.goarm}, args...)
	return err
}

// goTool runs the go command in the checkout and returns what it prints.
func goTool(root string, env []string, args ...string) ([]byte, error) {
	cmd := exec.Command("go", args...)
	cmd.Dir = root
	// The checkout has a module of its own, whatever holds for the one that this program belongs to.
	cmd.Env = append(append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off"), env...)
	return output(cmd)
}

// output runs a command. Its error has what the command said.
func output(cmd *exec.Cmd) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s%s", strings.Join(cmd.Args, " "), err, out, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// release tells what is being made.
type release struct {
	version string    // 0.1.0, and for a commit that is not tagged as such 0.1.0-20261223122625.b605269a1b2c, which every system sorts before it
	time    time.Time // of the commit
}

// identify asks the program for its version, and its build information for the commit.
func identify(root, tree string) (release, error) {
	out, err := goTool(root, nil, "run", "-trimpath", "./supvisors", "version") // that in the tree may be for another machine
	if err != nil {
		return release{}, err
	}
	words := strings.Fields(string(out))
	if len(words) < 2 {
		return release{}, fmt.Errorf("supvisors version says %q", out)
	}
	info, err := buildinfo.ReadFile(filepath.Join(tree, "bin", "supvisors"))
	if err != nil {
		return release{}, err
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	r := release{version: words[1]}
	r.time, err = time.Parse(time.RFC3339, settings["vcs.time"])
	if err != nil {
		return release{},
			errors.New("the build has no stamp of a commit: it must be made in a git clone, which a linked worktree is not for Go")
	}
	if info.Main.Version != "v"+r.version {
		r.version += r.time.UTC().Format("-20060102150405.") + settings["vcs.revision"][:12]
	}
	if settings["vcs.modified"] == "true" {
		r.version += "+modified"
	}
	return r, nil
}
