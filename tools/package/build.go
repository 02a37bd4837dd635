package main

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// programs lists the two commands that users install, followed by the programs that the examples run.
var programs = []string{"./supvisors", "./supervisorctl", "./examples/shop", "./examples/plant",
	"./examples/quickstart/demo"}

// compile builds the programs into the bin folder of tree. It always embeds the commit, regardless of GOFLAGS.
func compile(root, tree string, env, programs []string) error {
	bin, err := filepath.Abs(filepath.Join(tree, "bin"))
	if err != nil {
		return err
	}
	args := append([]string{"build", "-buildvcs=true", "-trimpath", "-ldflags=-s -w", "-o", bin + "/"}, programs...)
	_, err = goTool(root, env, args...)
	return err
}

// goTool runs the go command in the checkout and returns its standard output.
func goTool(root string, env []string, args ...string) ([]byte, error) {
	cmd := exec.Command("go", args...)
	cmd.Dir = root
	// GOWORK=off builds the checkout as its own module, even if this tool runs in a Go workspace.
	cmd.Env = append(append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off"), env...)
	return runCommand(cmd)
}

// runCommand runs cmd and returns its standard output. On failure, the error includes all of its output.
func runCommand(cmd *exec.Cmd) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s%s", strings.Join(cmd.Args, " "), err, out, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// release identifies the version that is being packaged.
type release struct {
	// version is "0.1.0" for a tagged commit. Other commits get a suffix, as in
	// "0.1.0-20261223122625.b605269a1b2c", which all package managers sort before the release.
	version string
	time    time.Time // time is the time of the commit.
}

// readVersion returns the version of the programs from their source. The daemon cannot be asked, because this tool
// also runs on macOS.
func readVersion(root string) (string, error) { return readBuildConstant(root, "build.go", "Version") }

// readBuildConstant returns the value of a string constant from a source file of the package build.
func readBuildConstant(root, file, name string) (string, error) {
	path := filepath.Join(root, "internal", "lib", "build", file)
	source, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	match := regexp.MustCompile(`(?m)^const ` + name + ` = "([^"]+)"`).FindSubmatch(source)
	if match == nil {
		return "", fmt.Errorf("%s does not declare the constant %s", path, name)
	}
	return string(match[1]), nil
}

// identifyRelease gets the version from the source, and the commit from the binary's build information.
func identifyRelease(root, tree string) (release, error) {
	version, err := readVersion(root)
	if err != nil {
		return release{}, err
	}
	info, err := buildinfo.ReadFile(filepath.Join(tree, "bin", "supvisors"))
	if err != nil {
		return release{}, err
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	r := release{version: version}
	r.time, err = time.Parse(time.RFC3339, settings["vcs.time"])
	if err != nil {
		return release{}, errors.New("the binary has no commit information: " +
			"build in a git clone, because Go does not recognize a linked worktree")
	}
	if info.Main.Version != "v"+r.version {
		r.version += r.time.UTC().Format("-20060102150405.") + settings["vcs.revision"][:12]
	}
	if settings["vcs.modified"] == "true" {
		r.version += "+modified"
	}
	return r, nil
}
