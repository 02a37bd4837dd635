package repocheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"testing"
)

// unsafeCommand matches the commands that discard data, remove a node or override a check.
var unsafeCommand = regexp.MustCompile(`data (restore|move)|remove[-_]node|forget_instance|\brm |` +
	`(ctl |^")(undeploy|revoke|seize|clear|remove|secret unset)\b|--(force|empty|yes)\b`)

// nextStepNames are the fields and functions whose values are printed after "Next:".
var nextStepNames = []string{"Command", "Rollback", "nextCommand", "WhyCommand", "DataCommand"}

// TestNextStepIsSafe checks every text that can become part of a next step within its package.
func TestNextStepIsSafe(t *testing.T) {
	packages := map[string]valueSources{}
	for name, file := range goFiles(t) {
		if !isProduct(name) {
			continue
		}
		folder := path.Dir(name)
		if packages[folder] == nil {
			packages[folder] = valueSources{}
		}
		packages[folder].addFile(file)
	}
	for _, sources := range packages {
		// Hints may name any command. Matching by name alone would confuse them with the commands beside them.
		delete(sources, "Hint")
		for _, text := range sources.findUnsafe(nextStepNames...) {
			t.Errorf("%s: %s can become a next step: move it to the hint, with its condition and its cost",
				positions.Position(text.Pos()), text.Value)
		}
	}
}

func TestUnsafeNextStepIsFound(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "", `package p
		func advise() string { text := "supervisorctl data restore " + app; return text }
		func note() { f.step = advise() }
		func report() Problem { return Problem{Command: f.step, Hint: "use --force"} }`, 0)
	if err != nil {
		t.Fatal(err)
	}
	sources := valueSources{}
	sources.addFile(file)
	if found := sources.findUnsafe(nextStepNames...); len(found) != 1 {
		t.Errorf("found %d unsafe texts, want only the restore", len(found))
	}
}

// valueSources has the expressions that a package assigns to each name, or returns from the function of that name.
// The names of local variables begin with their scope. Fields of different types share a name.
type valueSources map[string][]scopedValue

type scopedValue struct {
	scope string
	value ast.Expr
}

func (s valueSources) addFile(file *ast.File) {
	for _, declaration := range file.Decls {
		var function, scope string
		if f, ok := declaration.(*ast.FuncDecl); ok {
			function, scope = f.Name.Name, f.Name.Name+"."
		}
		add := func(name string, values ...ast.Expr) {
			for _, value := range values {
				s[name] = append(s[name], scopedValue{scope: scope, value: value})
			}
		}
		for node := range ast.Preorder(declaration) {
			switch node := node.(type) {
			case *ast.AssignStmt:
				for i, target := range node.Lhs {
					add(nameInScope(scope, target), node.Rhs[min(i, len(node.Rhs)-1)])
				}
			case *ast.ValueSpec:
				for _, name := range node.Names {
					add(scope+name.Name, node.Values...)
				}
			case *ast.KeyValueExpr:
				add(nameInScope("", node.Key), node.Value)
			case *ast.ReturnStmt:
				add(function, node.Results...)
			}
		}
	}
}

func nameInScope(scope string, target ast.Expr) string {
	switch target := target.(type) {
	case *ast.Ident:
		return scope + target.Name
	case *ast.SelectorExpr:
		return target.Sel.Name
	}
	return ""
}

// findUnsafe returns the unsafe texts that can reach one of the names. It deletes the names that it has visited.
func (s valueSources) findUnsafe(names ...string) (found []*ast.BasicLit) {
	for _, name := range names {
		sources := s[name]
		delete(s, name)
		for _, source := range sources {
			ast.Inspect(source.value, func(node ast.Node) bool {
				switch node := node.(type) {
				case *ast.BasicLit:
					if unsafeCommand.MatchString(node.Value) {
						found = append(found, node)
					}
				case *ast.Ident:
					found = append(found, s.findUnsafe(source.scope+node.Name, node.Name)...)
				case *ast.SelectorExpr:
					found = append(found, s.findUnsafe(node.Sel.Name)...)
					return false
				case *ast.KeyValueExpr: // The field is followed where it is read.
					return false
				}
				return true
			})
		}
	}
	return found
}
