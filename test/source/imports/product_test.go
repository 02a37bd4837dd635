package imports

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/supvisors/supvisors/"

// A productPackage is a package of this module that is not only for tests. All names leave out the module and
// "internal/".
type productPackage struct {
	name string
	// imports lists the packages of this module that the package imports outside of its test files.
	imports []string
	// isPart is true if the package has a function NewPart or NewPlan, which creates a part of the daemon.
	isPart bool
}

// in reports whether a package is in a folder.
func in(pkg, folder string) bool { return pkg == folder || strings.HasPrefix(pkg, folder+"/") }

// shorten returns the name of a package of this module. isOurs is false for any other import path.
func shorten(importPath string) (name string, isOurs bool) {
	name, isOurs = strings.CutPrefix(importPath, module)
	return strings.TrimPrefix(name, "internal/"), isOurs
}

// isForTests reports whether only tests use a package. Such a package may import anything.
func isForTests(pkg string) bool {
	return in(pkg, "testutil") || in(pkg, "test") || strings.HasSuffix(pkg, "test")
}

// listProduct returns the packages of the product by name.
func listProduct(t *testing.T) map[string]productPackage {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports,Dir,GoFiles", module+"...")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	product := map[string]productPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var listed struct {
			ImportPath, Dir  string
			Imports, GoFiles []string
		}
		if err := decoder.Decode(&listed); err != nil {
			t.Fatal(err)
		}
		name, _ := shorten(listed.ImportPath)
		if isForTests(name) {
			continue
		}
		p := productPackage{name: name}
		p.isPart = slices.ContainsFunc(listed.GoFiles, func(file string) bool {
			return createsPart(t, filepath.Join(listed.Dir, file))
		})
		for _, path := range listed.Imports {
			if imported, isOurs := shorten(path); isOurs {
				p.imports = append(p.imports, imported)
			}
		}
		product[name] = p
	}
	if !product["apps/deploy"].isPart {
		t.Fatalf("go list found %d packages, but not the part apps/deploy", len(product))
	}
	return product
}

func createsPart(t *testing.T, file string) bool {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Contains(source, []byte("\nfunc NewPart(")) || bytes.Contains(source, []byte("\nfunc NewPlan("))
}
