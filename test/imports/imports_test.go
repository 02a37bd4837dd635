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

type subsystem struct {
	folder string
	may    []string
}

// imports lists, for each subsystem, those that it may import, from the ground up. A subsystem is a folder with all below it. One that is not listed may
// not exist.
var imports = []subsystem{
	{"rpc", nil},
	{"rules", nil},
	{"internal/safepath", nil},
	{"internal/state/disk", nil},
	{"internal/secret", nil},
	{"internal/build", nil},
	{"internal/process", nil},
	{"internal/listener", nil},
	{"rest", []string{"internal/listener", "rpc"}},
	{"internal/config", []string{"internal/listener", "internal/process", "rules"}},
	{"internal/cluster", []string{"internal/process", "rules"}},
	{"internal/auth", []string{"internal/config", "internal/state/disk", "internal/listener", "internal/process", "rest", "rpc"}},
	{"internal/supervisor", []string{"internal/config", "internal/state/disk", "internal/listener", "internal/process"}},
	{"internal/node", []string{"internal/cluster", "internal/state/disk", "internal/listener", "internal/process", "rpc", "rules"}},
	{"internal/history", []string{"internal/state/disk", "internal/process", "internal/supervisor"}},
	{"internal/api", []string{"internal/auth", "internal/cluster", "internal/config", "internal/history", "internal/node", "internal/process",
		"internal/supervisor", "rpc", "rules"}},
	{"internal/daemon", below("internal/daemon")},
	{"internal/parts", below("internal/parts")},
	{"internal/cli", below("internal/parts")},
	{"internal/ctl", []string{"internal/build", "internal/caller", "internal/config", "internal/history/auditlog",
		"internal/process", "internal/timespec", "rpc"}},
	{"supervisorctl", []string{"internal/ctl"}},
	{"internal/app", below("internal/app")},
	{"supvisors", []string{"internal/app"}},
	{"examples", []string{"rpc"}},
}

// leaf may be imported by every subsystem: all of them have to open paths safely.
const leaf = "internal/safepath"

// shared are the folders of parts that are none: several parts use them. A part never imports another one.
var shared = []string{"internal/parts/host", "internal/parts/markup"}

// below returns all subsystems that stand before one.
func below(name string) []string {
	all := []string{"rpc", "rules", "rest", "internal/build", "internal/state/disk", "internal/process", "internal/listener", "internal/config", "internal/cluster", "internal/auth", "internal/supervisor",
		"internal/node", "internal/history", "internal/api", "internal/daemon", "internal/parts", "internal/cli"}
	if i := slices.Index(all, name); i >= 0 {
		return all[:i]
	}
	return all
}

// in reports whether a package is in a folder.
func in(pkg, folder string) bool { return pkg == folder || strings.HasPrefix(pkg, folder+"/") }

// forTests reports whether only tests use a package: what it imports does not matter.
func forTests(pkg string) bool {
	return in(pkg, "internal/testutil") || in(pkg, "examples/internal") || in(pkg, "bench") ||
		in(pkg, "test") || strings.HasSuffix(pkg, "test")
}

// TestImports reads what every package imports, its tests left out, and refuses each import that is not in the table.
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
		may := append(slices.Clone(imports[i].may), imports[i].folder, leaf)
		if imports[i].folder == "internal/parts" {
			may = append(slices.Concat(imports[i].may, shared), leaf, strings.Join(strings.Split(name, "/")[:3], "/"))
		}
		if in(name, "internal") || in(name, "supvisors") || in(name, "supervisorctl") || in(name, "rest") {
			may = append(may, "internal/secret") // Any layer may hold a secret.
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
