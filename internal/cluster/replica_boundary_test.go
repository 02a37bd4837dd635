package cluster

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestSchedulerKeepsItsTypes checks that only the files replica_*.go use the inner types of the replicaScheduler, or a
// field, variable or function whose type includes them.
func TestSchedulerKeepsItsTypes(t *testing.T) {
	innerType := regexp.MustCompile(`\bcluster\.(program|layout|replica|replicaCopy)\b`)
	names, _ := filepath.Glob("*.go")
	fset := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	// The imports are not needed to resolve the package's own names, so the errors about them are ignored.
	config := types.Config{Error: func(error) {}}
	info := types.Info{Uses: map[*ast.Ident]types.Object{}}
	_, _ = config.Check("cluster", fset, files, &info)

	uses := 0
	for id, object := range info.Uses {
		if !innerType.MatchString(object.Type().String()) {
			continue
		}
		uses++
		if at := fset.Position(id.Pos()); !strings.HasPrefix(at.Filename, "replica_") {
			t.Errorf("%s: %s exposes an inner type of the scheduler; add a method to replicaScheduler instead", at, id)
		}
	}
	if uses == 0 {
		t.Error("the inner types are not used anywhere")
	}
}
