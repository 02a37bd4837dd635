package puritytest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/supvisors/supvisors/"

// Exceptions lists what a core may use besides the pure part of the standard library. Each key is an import path, which
// is relative for a package of this module. Its value lists the permitted names of the package. Nil permits all names.
type Exceptions map[string][]string

// purePackages lists the standard packages that every core may use in full.
var purePackages = []string{
	"cmp", "encoding/base64", "encoding/binary", "encoding/json", "errors", "hash/fnv", "iter", "maps", "math",
	"net/netip", "net/url", "path", "reflect", "regexp", "slices", "strconv", "strings", "unicode",
	"unicode/utf8",
}

// pureNames lists the names that every core may use from other standard packages. None prints or reads the clock.
var pureNames = map[string][]string{
	"fmt":  {"Sprintf", "Sprint", "Appendf", "Errorf", "Stringer"},
	"time": {"Time", "Duration", "Hour", "Minute", "Second", "Millisecond", "Microsecond"},
}

// Check reports each impurity in the package of the calling test, and in the packages of this module that it imports,
// directly or not. It does not inspect test files, nor the packages that are listed as exceptions.
func Check(t *testing.T, exceptions Exceptions) {
	t.Helper()
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	root := filepath.Dir(string(mod))
	fset := token.NewFileSet()
	dirs := []string{"."}
	for i := 0; i < len(dirs); i++ {
		for _, file := range parsePackage(t, fset, dirs[i]) {
			for _, problem := range impurities(file, exceptions) {
				t.Errorf("%s: %s", fset.Position(problem.pos), problem.text)
			}
			for _, pkg := range importsToCheck(file, exceptions) {
				if dir := filepath.Join(root, pkg); !slices.Contains(dirs, dir) {
					dirs = append(dirs, dir)
				}
			}
		}
	}
	t.Logf("checked %q", dirs)
}

// parsePackage returns the files of a package for all platforms, without its tests.
func parsePackage(t *testing.T, fset *token.FileSet, dir string) []*ast.File {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	if len(names) == 0 {
		t.Fatalf("no source file was found in %s: %v", dir, err)
	}
	files := make([]*ast.File, len(names))
	for i, name := range names {
		files[i], err = parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// importPath returns the path of an import in the form that Exceptions uses, and whether it is in this module.
func importPath(spec *ast.ImportSpec) (pkg string, isInModule bool) {
	full, _ := strconv.Unquote(spec.Path.Value)
	return strings.CutPrefix(full, module)
}

// importsToCheck returns the packages of this module that a file imports, and that are no exceptions.
func importsToCheck(file *ast.File, exceptions Exceptions) []string {
	var list []string
	for _, spec := range file.Imports {
		pkg, isInModule := importPath(spec)
		if _, isException := exceptions[pkg]; isInModule && !isException {
			list = append(list, pkg)
		}
	}
	return list
}

type impurity struct {
	pos  token.Pos
	text string
}

func impurities(file *ast.File, exceptions Exceptions) []impurity {
	var found []impurity
	add := func(n ast.Node, text string) { found = append(found, impurity{pos: n.Pos(), text: text}) }
	// permitted holds, by package name, the permitted names of the imports that may be used only in part.
	permitted := map[string][]string{}
	for _, spec := range file.Imports {
		pkg, isInModule := importPath(spec)
		_, isException := exceptions[pkg]
		switch names := slices.Concat(pureNames[pkg], exceptions[pkg]); {
		case len(names) > 0 && spec.Name != nil:
			add(spec, "gives an import another name")
		case len(names) > 0:
			permitted[packageName(pkg)] = names
		case !isInModule && !isException && !slices.Contains(purePackages, pkg):
			add(spec, "imports "+pkg)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			add(n, "starts a goroutine")
		case *ast.SelectStmt, *ast.SendStmt, *ast.ChanType:
			add(n, "uses a channel")
		case *ast.FuncDecl:
			if n.Name.Name == "init" && n.Recv == nil {
				add(n, "has an init function")
			}
		case *ast.SelectorExpr:
			pkg, ok := n.X.(*ast.Ident)
			if ok && permitted[pkg.Name] != nil && !slices.Contains(permitted[pkg.Name], n.Sel.Name) {
				add(n, "uses "+pkg.Name+"."+n.Sel.Name)
			}
		}
		return true
	})
	return found
}

// packageName returns the last element of an import path that is not a major version such as v3.
func packageName(pkg string) string {
	if dir, last := path.Split(pkg); strings.TrimRight(last, "0123456789") == "v" {
		return path.Base(dir)
	}
	return path.Base(pkg)
}
