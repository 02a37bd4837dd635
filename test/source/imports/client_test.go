package imports

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// clientDependencies lists the packages outside internal/ctl that supervisorctl may import, directly or indirectly.
// An entry does not cover subpackages. Each package must compile for macOS and Windows, and must not run programs,
// a cluster or any other part of the daemon.
var clientDependencies = []string{
	"internal/access/login",
	"internal/api/control",
	"internal/api/ops",
	"internal/api/ops/progress",
	"internal/apps/appdata/snapshot/datafile",
	"internal/apps/archive",
	"internal/apps/archive/delta",
	"internal/apps/runstream",
	"internal/config",
	"internal/config/envfile",
	"internal/config/ini",
	"internal/intent",
	"internal/intent/carrier",
	"internal/lib/build",
	"internal/lib/caller",
	"internal/lib/cmdline",
	"internal/lib/cmdline/completion",
	"internal/lib/git",
	"internal/lib/gitignore",
	"internal/lib/hostport",
	"internal/lib/legacy",
	"internal/lib/logjson",
	"internal/lib/pattern",
	"internal/lib/posix",
	"internal/lib/secret",
	"internal/lib/shellword",
	"internal/lib/textfile",
	"internal/lib/timespec",
	"internal/lib/transit",
	"internal/lib/wakeup",
	"internal/process",
	"internal/process/dependency",
	"internal/process/domain",
	"internal/process/schedule",
	"internal/state/backupfile",
	"internal/state/history/auditchain",
	"internal/supervisor/staticargs",
	"rpc",
	"rules",
}

// TestClientDependencies keeps the daemon's packages out of supervisorctl. It only reads imports; "make nightly"
// compiles the client for the other systems.
func TestClientDependencies(t *testing.T) {
	for _, goos := range []string{"linux", "darwin", "windows"} {
		t.Run(goos, func(t *testing.T) {
			for pkg, imported := range listClientImports(t, goos) {
				if pkg != "supervisorctl" && !in(pkg, "internal/ctl") && !slices.Contains(clientDependencies, pkg) {
					t.Errorf("supervisorctl depends on %s, which is not in clientDependencies", pkg)
				}
				if goos == "windows" && slices.Contains(imported, "golang.org/x/sys/unix") {
					t.Errorf("%s imports golang.org/x/sys/unix: use internal/lib/posix or a build constraint", pkg)
				}
			}
		})
	}
}

// listClientImports maps each package of this module that supervisorctl contains on a system to its direct imports.
func listClientImports(t *testing.T, goos string) map[string][]string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`, module+"supervisorctl")
	cmd.Env = append(os.Environ(), "GOOS="+goos, "GOARCH=arm64", "CGO_ENABLED=0")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	packages := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		if pkg, ours := strings.CutPrefix(fields[0], module); ours {
			packages[pkg] = fields[1:]
		}
	}
	if packages["internal/ctl"] == nil {
		t.Fatalf("go list did not name internal/ctl:\n%s", out)
	}
	return packages
}
