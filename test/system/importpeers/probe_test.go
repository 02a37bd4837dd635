// Package importpeers compares imported programs with the same programs under their old manager. Each test runs a probe
// under the real manager, imports the manager's files, and runs the probe again under the daemon. The probe must see
// the same arguments, environment, user, working directory and standard input both times.
package importpeers

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// reportFolder is the folder beside the probe's executable that receives its observations.
const reportFolder = "reports"

// stdinTimeout is how long the probe waits for the end of its standard input.
const stdinTimeout = time.Second

// An observation is what one run of the probe sees of itself.
type observation struct {
	Args      []string // Args follow the name of the role.
	Env       map[string]string
	UID, GID  int
	Directory string
	Stdin     string // Stdin is "open", or "EOF after" and the quoted input.
}

// TestMain makes the test binary also the probe. The role "server" keeps running after its report, and "job" exits.
func TestMain(m *testing.M) {
	fakeprog.Dispatch(map[string]fakeprog.Role{
		"job": writeObservation,
		"server": func(args []string) {
			writeObservation(args)
			fakeprog.Idle()
		},
	})
	os.Exit(m.Run())
}

// writeObservation writes the observation of this process to a new file in reportFolder.
func writeObservation(args []string) {
	seen := observation{
		Args:      args,
		Env:       map[string]string{},
		UID:       os.Getuid(),
		GID:       os.Getgid(),
		Directory: must(filepath.EvalSymlinks(must(os.Getwd()))),
		Stdin:     describeStdin(),
	}
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		seen.Env[name] = value
	}
	path := filepath.Join(filepath.Dir(must(os.Executable())), reportFolder, fmt.Sprint(os.Getpid()))
	if err := os.WriteFile(path, must(json.Marshal(seen)), 0o644); err != nil {
		panic(err)
	}
	if err := os.Rename(path, path+".json"); err != nil {
		panic(err)
	}
}

func describeStdin() string {
	ended := make(chan string, 1)
	go func() { ended <- fmt.Sprintf("EOF after %q", must(io.ReadAll(os.Stdin))) }()
	select {
	case description := <-ended:
		return description
	case <-time.After(stdinTimeout):
		return "open"
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// facts returns a sorted line for each fact of each observation. It leaves out the variables whose names match one of
// the patterns, which have the syntax of [filepath.Match].
func facts(all []observation, ignoredVariables []string) []string {
	var lines []string
	for _, seen := range all {
		add := func(format string, args ...any) {
			lines = append(lines, fmt.Sprintf("probe %q: ", seen.Args)+fmt.Sprintf(format, args...))
		}
		add("user %d, group %d", seen.UID, seen.GID)
		add("directory %s", seen.Directory)
		add("stdin %s", seen.Stdin)
		for name, value := range seen.Env {
			matches := func(pattern string) bool { return must(filepath.Match(pattern, name)) }
			if !slices.ContainsFunc(ignoredVariables, matches) {
				add("%s=%q", name, value)
			}
		}
	}
	slices.Sort(lines)
	return lines
}

// differences returns the facts that only one side has. It ignores the variables that the daemon adds to every program.
func differences(peer, imported []observation, ignoredVariables ...string) []string {
	ignoredVariables = append([]string{"SUPERVISOR_*", "LC_CTYPE"}, ignoredVariables...)
	var lines []string
	unmatched := facts(imported, ignoredVariables)
	for _, fact := range facts(peer, ignoredVariables) {
		if i := slices.Index(unmatched, fact); i >= 0 {
			unmatched = slices.Delete(unmatched, i, i+1)
		} else {
			lines = append(lines, "only under the old manager: "+fact)
		}
	}
	for _, fact := range unmatched {
		lines = append(lines, "only under the daemon: "+fact)
	}
	return lines
}

// compare fails the test unless the probes saw the same under the old manager and under the daemon.
func compare(t *testing.T, peer, imported []observation, ignoredVariables ...string) {
	t.Helper()
	if lines := differences(peer, imported, ignoredVariables...); len(lines) > 0 {
		t.Errorf("the probes saw differences:\n%s", strings.Join(lines, "\n"))
	}
}
