// Package repocheck has tests that read the repository itself and check rules that the compiler cannot.
package repocheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"strings"
	"sync"
	"testing"
)

// repository is the top of the source tree.
var repository = os.DirFS("../../..")

var (
	positions = token.NewFileSet()
	parseOnce = sync.OnceValues(parseRepository)
)

// goFiles returns all Go files of the repository by their path.
func goFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	files, err := parseOnce()
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func parseRepository() (map[string]*ast.File, error) {
	files := map[string]*ast.File{}
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (name == "bin" || entry.Name() == "testdata" || entry.Name()[0] == '.'):
			return fs.SkipDir
		case entry.IsDir() || !strings.HasSuffix(name, ".go"):
			return nil
		}
		text, err := fs.ReadFile(repository, name)
		if err != nil {
			return err
		}
		files[name], err = parser.ParseFile(positions, name, text, parser.SkipObjectResolution)
		return err
	})
	return files, err
}
