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
	{"internal/safepath", nil},
	{"internal/state/disk", nil},
	{"internal/secret", nil},
	{"internal/build", nil},
	{"internal/caller", []string{"internal/process/pattern"}},
	{"internal/timespec", nil},
	{"internal/recent", nil},
	{"internal/upgradegate", nil},
	{"internal/wakeup", nil},
	{"internal/transit", nil},
	{"internal/cmdline", nil},
	{"internal/git", nil},
	{"internal/hostport", nil},
	{"internal/cluster/rollout/progress", nil},
	{"internal/ingress/domain", nil},
	{"internal/ingress/route", nil},
	{"internal/ingress/proxy", nil},
	{"internal/ingress/traffic", []string{"internal/process"}},
	{"internal/ingress/acme", nil},
	{"internal/ingress/static", nil},
	{"internal/login", nil},
	{"internal/posix", nil},
	{"internal/archive", nil},
	{"internal/snapshot", nil},
	{"internal/survey", nil},
	{"internal/runstream", []string{"rpc"}},
	{"internal/legacy/rpcorder", []string{"internal/cluster", "internal/process", "rpc", "rules"}},
	{"internal/legacy", nil},
	{"internal/heartbeat/health", []string{"internal/supervisor"}},
	{"internal/heartbeat", nil},
	{"internal/process", []string{"internal/legacy"}},
	{"internal/listener", nil},
	{"rest", []string{"internal/listener", "internal/process/pattern", "rpc"}},
	{"internal/config/lint", []string{"internal/config", "internal/listener", "internal/process", "internal/supervisor", "rules"}},
	{"internal/config", []string{"internal/archive/gitignore", "internal/process", "rules"}},
	{"internal/cluster", []string{"internal/legacy", "internal/process", "rules"}},
	{"internal/auth", []string{"internal/config", "internal/listener", "internal/process", "rest", "rpc"}},
	{"internal/supervisor", []string{"internal/config", "internal/heartbeat", "internal/ingress/static", "internal/listener", "internal/process"}},
	{"internal/ingress/control", nil},
	{"internal/ingress/launch", []string{"internal/config", "internal/ingress/control", "internal/listener", "internal/process", "internal/supervisor"}},
	{"internal/ingress", nil},
	{"internal/node", []string{"internal/cluster", "internal/legacy", "internal/listener", "internal/process", "rpc", "rules"}},
	{"internal/state/backup", []string{"internal/archive", "internal/history", "internal/state", "internal/supervisor/sandbox"}},
	{"internal/state", nil},
	{"internal/history/auditchain", nil},
	{"internal/history", []string{"internal/legacy", "internal/process", "internal/state", "internal/supervisor"}},
	{"internal/discovery", []string{"internal/cluster", "internal/config", "internal/process", "internal/supervisor"}},
	{"internal/api/control", []string{"internal/api/ops", "internal/legacy", "internal/process", "rpc"}},
	{"internal/api/ops", []string{"internal/process", "rpc"}},
	{"internal/api", append(daemonLayers("internal/api"), "internal/ingress/acme")},
	{"internal/daemon", daemonLayers("internal/daemon")},
	{"internal/parts", daemonLayers("internal/parts")},
	{"internal/cli", daemonLayers("internal/parts")},
	{"internal/ctl", []string{"internal/api/control", "internal/api/ops", "internal/archive", "internal/config", "internal/history/auditchain", "internal/process", "internal/runstream", "internal/snapshot/datafile", "rpc"}},
	{"supervisorctl", []string{"internal/ctl"}},
	{"internal/entrypoint", daemonLayers("internal/entrypoint")},
	{"supvisors", []string{"internal/entrypoint"}},
	{"examples", []string{"rpc"}},
}

// leaves are small packages that every package may import, except rpc, rules and the examples.
var leaves = []string{
	"internal/build", "internal/caller", "internal/safepath", "internal/secret", "internal/state/disk",
	"internal/upgradegate", "internal/wakeup",
	"internal/cmdline", "internal/timespec", "internal/hostport", "internal/login", "internal/posix", "internal/recent",
	"internal/ingress/domain", "internal/ingress/route", "internal/git", "internal/cluster/rollout/progress",
	"internal/transit",
}

// shared lists the helper packages in internal/parts. Apart from these, a part never imports another part.
var shared = []string{"internal/parts/host", "internal/parts/keypolicy", "internal/parts/markup"}

// daemonLayers returns the subsystems of the daemon that are lower than the named one.
func daemonLayers(above string) []string {
	all := []string{
		"rpc", "rules", "rest", "internal/legacy", "internal/heartbeat", "internal/process", "internal/listener",
		"internal/config", "internal/cluster", "internal/auth", "internal/supervisor", "internal/node",
		"internal/state", "internal/history", "internal/discovery", "internal/api", "internal/daemon", "internal/snapshot",
		"internal/survey", "internal/runstream", "internal/archive", "internal/ingress", "internal/parts", "internal/cli", "internal/entrypoint",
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
		if imports[i].folder == "internal/parts" {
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
