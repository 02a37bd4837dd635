// Package imports tests which subsystem may import which.
package imports

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/supvisors/supvisors/"

// A subsystem is a folder with all packages below it.
type subsystem struct {
	folder string
	may    []string // the folders that it may import, in addition to the leaves
}

// imports lists the subsystems from the lowest to the highest. A package belongs to the first one that contains it,
// and a package that belongs to none is an error.
var imports = []subsystem{
	{"rpc", nil},
	{"rules", nil},
	{"internal/lib/safepath", nil},
	{"internal/lib/disk", nil},
	{"internal/lib/secret", nil},
	{"internal/lib/build", nil},
	{"internal/lib/caller", []string{"internal/lib/pattern"}},
	{"internal/lib/timespec", nil},
	{"internal/lib/recent", nil},
	{"internal/lib/upgradegate", nil},
	{"internal/lib/wakeup", nil},
	{"internal/lib/transit", nil},
	{"internal/lib/cmdline", nil},
	{"internal/lib/git", nil},
	{"internal/lib/hostport", nil},
	{"internal/api/ops/progress", nil},
	{"internal/process/domain", nil},
	{"internal/apps/ingress/route", nil},
	{"internal/apps/ingress/proxy", nil},
	{"internal/apps/ingress/traffic", []string{"internal/process"}},
	{"internal/apps/ingress/acme", nil},
	{"internal/apps/ingress/static", nil},
	{"internal/access/login", nil},
	{"internal/lib/posix", nil},
	{"internal/apps/archive", nil},
	{"internal/apps/appdata/snapshot", nil},
	{"internal/apps/appdata/survey", nil},
	{"internal/apps/runstream", []string{"rpc"}},
	{"internal/cluster/node/rpcorder", []string{"internal/cluster", "internal/process", "rpc", "rules"}},
	{"internal/lib/legacy", nil},
	{"internal/daemon/health", []string{"internal/supervisor"}},
	{"internal/lib/heartbeat", nil},
	{"internal/process", []string{"internal/lib/legacy"}},
	{"internal/access/listener", nil},
	{"rest", []string{"internal/access/listener", "internal/lib/pattern", "rpc"}},
	{"internal/config/lint", []string{"internal/config", "internal/access/listener", "internal/process", "internal/supervisor", "rules"}},
	{"internal/config", []string{"internal/lib/gitignore", "internal/process", "rules"}},
	{"internal/cluster", []string{"internal/lib/legacy", "internal/process", "rules"}},
	{"internal/access/auth", []string{"internal/config", "internal/access/listener", "internal/process", "rest", "rpc"}},
	{"internal/supervisor", []string{"internal/config", "internal/lib/heartbeat", "internal/apps/ingress/static", "internal/access/listener", "internal/process"}},
	{"internal/apps/ingress/control", nil},
	{"internal/apps/ingress/launch", []string{"internal/config", "internal/apps/ingress/control", "internal/access/listener", "internal/process", "internal/supervisor"}},
	{"internal/apps/ingress/server", nil},
	{"internal/cluster/node", []string{"internal/cluster", "internal/lib/legacy", "internal/access/listener", "internal/process", "rpc", "rules"}},
	{"internal/state/backup", []string{"internal/apps/archive", "internal/state/history", "internal/state", "internal/supervisor/sandbox"}},
	{"internal/state", nil},
	{"internal/state/history/auditchain", nil},
	{"internal/state/history", []string{"internal/lib/legacy", "internal/process", "internal/state", "internal/supervisor"}},
	{"internal/cluster/discovery", []string{"internal/cluster", "internal/config", "internal/process", "internal/supervisor"}},
	{"internal/api/control", []string{"internal/api/ops", "internal/lib/legacy", "internal/process", "rpc"}},
	{"internal/api/ops", []string{"internal/process", "rpc"}},
	{"internal/api", append(daemonLayers("internal/api"), "internal/apps/ingress/acme")},
	{"internal/daemon", daemonLayers("internal/daemon")},
	{"internal/daemon/parts", daemonLayers("internal/daemon/parts")},
	{"internal/cli", daemonLayers("internal/daemon/parts")},
	{"internal/ctl", []string{"internal/api/control", "internal/api/ops", "internal/apps/archive", "internal/config", "internal/state/history/auditchain", "internal/process", "internal/apps/runstream", "internal/apps/appdata/snapshot/datafile", "rpc"}},
	{"supervisorctl", []string{"internal/ctl"}},
	{"internal/cli/entrypoint", daemonLayers("internal/cli/entrypoint")},
	{"supvisors", []string{"internal/cli/entrypoint"}},
	{"examples", []string{"rpc"}},
}

// leaves are small packages that every package may import, except rpc, rules and the examples.
var leaves = []string{
	"internal/lib/build", "internal/lib/caller", "internal/lib/safepath", "internal/lib/secret", "internal/lib/disk",
	"internal/lib/upgradegate", "internal/lib/wakeup",
	"internal/lib/cmdline", "internal/lib/timespec", "internal/lib/hostport", "internal/access/login", "internal/lib/posix", "internal/lib/recent",
	"internal/process/domain", "internal/apps/ingress/route", "internal/lib/git", "internal/api/ops/progress",
	"internal/lib/transit",
}

// shared lists the helper packages in internal/daemon/parts. Apart from these, a part never imports another part.
var shared = []string{"internal/frontend/edge/host", "internal/frontend/edge/keypolicy", "internal/lib/markup"}

// daemonLayers returns the subsystems of the daemon that are lower than the named one.
func daemonLayers(above string) []string {
	all := []string{
		"rpc", "rules", "rest", "internal/lib/legacy", "internal/lib/heartbeat", "internal/process", "internal/access/listener",
		"internal/config", "internal/cluster", "internal/access/auth", "internal/supervisor", "internal/cluster/node",
		"internal/state", "internal/state/history", "internal/cluster/discovery", "internal/api", "internal/daemon", "internal/apps/appdata/snapshot",
		"internal/apps/appdata/survey", "internal/apps/runstream", "internal/apps/archive", "internal/apps/ingress/server", "internal/daemon/parts", "internal/cli", "internal/cli/entrypoint",
	}
	return all[:slices.Index(all, above)]
}

// in reports whether a package is in a folder.
func in(pkg, folder string) bool { return pkg == folder || strings.HasPrefix(pkg, folder+"/") }

// forTests reports whether a package is used only by tests. Such a package may import anything.
func forTests(pkg string) bool {
	return in(pkg, "internal/testutil") || in(pkg, "test") || strings.HasSuffix(pkg, "test")
}

// TestImports fails for each import, outside of test files, that the table does not allow.
func TestImports(t *testing.T) {
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports", module+"...").Output()
	if err != nil {
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			t.Fatalf("go list: %s", exit.Stderr)
		}
		t.Fatal(err)
	}
	seen := 0
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p struct {
			ImportPath string
			Imports    []string
		}
		if err := dec.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		seen++
		name := strings.TrimPrefix(p.ImportPath, module)
		if forTests(name) {
			continue
		}
		i := slices.IndexFunc(imports, func(s subsystem) bool { return in(name, s.folder) })
		if i < 0 {
			t.Errorf("package %s belongs to no subsystem: add it to the table in this file", name)
			continue
		}
		may := append(slices.Clone(imports[i].may), imports[i].folder)
		if imports[i].folder == "internal/daemon/parts" {
			part := strings.Join(strings.Split(name, "/")[:3], "/")
			may = slices.Concat(imports[i].may, shared, []string{part})
		}
		if !in(name, "rpc") && !in(name, "rules") && !in(name, "examples") {
			may = append(may, leaves...)
		}
		for _, imp := range p.Imports {
			if other, ours := strings.CutPrefix(imp, module); ours && !slices.ContainsFunc(may, func(folder string) bool { return in(other, folder) }) {
				t.Errorf("%s must not import %s", name, other)
			}
		}
	}
	if seen < 50 {
		t.Fatalf("only %d packages were found", seen)
	}
}
