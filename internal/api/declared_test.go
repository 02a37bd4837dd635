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

// TestAccessIsDeclared checks that every method declares its required role. Otherwise the method would be open
// to all users by accident.
func TestAccessIsDeclared(t *testing.T) {
	here, _ := filepath.Glob("*.go") // Glob only fails for an invalid pattern.
	below, _ := filepath.Glob("*/*.go")
	apps, _ := filepath.Glob("../apps/methods/*.go")
	there, _ := filepath.Glob("../../rpc/*.go")
	files, methods := token.NewFileSet(), 0
	for _, path := range slices.Concat(here, below, apps, there) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			method, ok := n.(*ast.CompositeLit)
			if !ok {
				return true
			}
			has := map[string]bool{}
			for _, e := range method.Elts {
				if member, ok := e.(*ast.KeyValueExpr); ok {
					if name, ok := member.Key.(*ast.Ident); ok {
						has[name.Name] = true
					}
				}
			}
			if has["Name"] && has["Doc"] && (has["Fn"] || has["Result"]) {
				if methods++; !has["Access"] {
					t.Errorf("%s: the row has no Access", files.Position(method.Pos()))
				}
			}
			return true
		})
	}
	if methods < 100 {
		t.Errorf("there are only %d rows", methods)
	}
}
