package formattest

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/supvisors/supvisors/"

// registryFile is the test file in which a package lists its formats.
const registryFile = "jsonformats_test.go"

// program is type-checked source code.
type program struct {
	fset     *token.FileSet
	info     *types.Info
	files    []*ast.File
	packages map[string]*types.Package // by import path
	compiled types.Importer            // imports the packages that were not read from source
}

func newProgram(lookup importer.Lookup) *program {
	fset := token.NewFileSet()
	return &program{
		fset: fset,
		info: &types.Info{
			Types:     map[ast.Expr]types.TypeAndValue{},
			Defs:      map[*ast.Ident]types.Object{},
			Uses:      map[*ast.Ident]types.Object{},
			Instances: map[*ast.Ident]types.Instance{},
		},
		packages: map[string]*types.Package{},
		compiled: importer.ForCompiler(fset, "gc", lookup),
	}
}

// Import implements [types.Importer].
func (p *program) Import(path string) (*types.Package, error) {
	if pkg := p.packages[path]; pkg != nil {
		return pkg, nil
	}
	return p.compiled.Import(path)
}

// addPackage parses and type-checks a package. The packages that it imports must have been added before.
func (p *program) addPackage(t *testing.T, path string, filenames []string) {
	t.Helper()
	var files []*ast.File
	for _, name := range filenames {
		file, err := parser.ParseFile(p.fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	pkg, err := (&types.Config{Importer: p}).Check(path, p.fset, files, p.info)
	if err != nil {
		t.Fatal(err)
	}
	p.packages[path] = pkg
	p.files = append(p.files, files...)
}

// listedPackage is the part of the output of "go list" that loadProgram needs.
type listedPackage struct {
	ImportPath string
	Dir        string
	Export     string
	GoFiles    []string
}

// listPackages runs "go list" for some packages. The result has each package after its dependencies.
func listPackages(t *testing.T, args ...string) []listedPackage {
	t.Helper()
	cmd := exec.Command("go", append([]string{"list", "-deps", "-json=ImportPath,Dir,Export,GoFiles"}, args...)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	var list []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var pkg listedPackage
		if err := decoder.Decode(&pkg); err != nil {
			t.Fatal(err)
		}
		list = append(list, pkg)
	}
	return list
}

// loadProgram reads some packages and all that they import from this module, each with its registryFile.
func loadProgram(t *testing.T, paths ...string) *program {
	t.Helper()
	var own []listedPackage
	var foreign []string
	for _, pkg := range listPackages(t, append([]string{module + "internal/testutil/formattest"}, paths...)...) {
		if strings.HasPrefix(pkg.ImportPath, module) {
			own = append(own, pkg)
		} else {
			foreign = append(foreign, pkg.ImportPath)
		}
	}
	exports := map[string]string{}
	for _, pkg := range listPackages(t, slices.Insert(foreign, 0, "-export")...) {
		exports[pkg.ImportPath] = pkg.Export
	}
	p := newProgram(func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	for _, pkg := range own {
		var filenames []string
		for _, name := range pkg.GoFiles {
			filenames = append(filenames, filepath.Join(pkg.Dir, name))
		}
		registry := filepath.Join(pkg.Dir, registryFile)
		if _, err := os.Stat(registry); err == nil {
			filenames = append(filenames, registry)
		}
		p.addPackage(t, pkg.ImportPath, filenames)
	}
	return p
}
