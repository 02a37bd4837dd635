package api

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestAccessIsDeclared looks for rows that say nothing of who may use them: everybody could, without anybody having thought of it.
func TestAccessIsDeclared(t *testing.T) {
	here, _ := filepath.Glob("*.go") // an error is one of the pattern
	there, _ := filepath.Glob("../../rpc/*.go")
	files, rows := token.NewFileSet(), 0
	for _, path := range slices.Concat(here, there) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			row, ok := n.(*ast.CompositeLit)
			if !ok {
				return true
			}
			has := map[string]bool{}
			for _, e := range row.Elts {
				if member, ok := e.(*ast.KeyValueExpr); ok {
					if name, ok := member.Key.(*ast.Ident); ok {
						has[name.Name] = true
					}
				}
			}
			if has["Name"] && has["Doc"] && (has["Fn"] || has["Result"]) {
				if rows++; !has["Access"] {
					t.Errorf("%s: the row has no Access", files.Position(row.Pos()))
				}
			}
			return true
		})
	}
	if rows < 100 {
		t.Errorf("there are only %d rows", rows)
	}
}
