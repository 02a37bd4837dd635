package repocheck

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/build"
)

// previousReleaseFile is the name of the file in which a package keeps what only the previous release needs.
var previousReleaseFile = "release" + strings.ReplaceAll(build.Previous, ".", "") + ".go"

var (
	releaseFile = regexp.MustCompile(`^release\d+\.go$`)
	abilityFlag = regexp.MustCompile(`^Knows[A-Z]`)
)

// TestOnlyPreviousReleaseHasBranches checks that the product does not branch on a release before the previous one.
func TestOnlyPreviousReleaseHasBranches(t *testing.T) {
	for name, file := range goFiles(t) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		for _, problem := range findReleaseDebt(name, file) {
			t.Error(problem)
		}
	}
}

func TestFindReleaseDebt(t *testing.T) {
	for _, c := range []struct {
		file, code string
		isDebt     bool
	}{
		{"a.go", "var _ = n.Modes.Protocol <= cluster.PreviousProtocol", false},
		{"a.go", `var _ = port.Protocol == "tcp"`, false},
		{"a.go", "var _ = Modes{Protocol: CurrentProtocol}", false},
		{"a.go", "var _ = before.Protocol == after.Protocol", false},
		{"a.go", "var _ = n.Modes.Protocol < 5", true},
		{"a.go", "var _ = 5 <= n.Protocol", true},
		{"a.go", "var _ = n.Protocol < PreviousProtocol-1", true},
		{"a.go", "var _ = n.Protocol >= cluster.TicketsProtocol", true},
		{"a.go", "var _ = number != CurrentProtocol", true},
		{"a.go", "func f() { switch n.Protocol { case 4: } }", true},
		{"a.go", "type status struct{ KnowsApps bool }", true},
		{previousReleaseFile, "type status struct{ KnowsApps bool }", false},
		{"release06.go", "", true},
	} {
		file, err := parser.ParseFile(positions, c.file, "package p\n"+c.code, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if got := findReleaseDebt(c.file, file); len(got) > 0 != c.isDebt {
			t.Errorf("%s with %q: got the problems %q, want any: %v", c.file, c.code, got, c.isDebt)
		}
	}
}

// findReleaseDebt returns a message for each place in a file that breaks the rule of TestOnlyPreviousReleaseHasBranches.
func findReleaseDebt(name string, file *ast.File) (problems []string) {
	isForPrevious := path.Base(name) == previousReleaseFile
	if releaseFile.MatchString(path.Base(name)) && !isForPrevious {
		problems = append(problems, name+" is not for the previous release, "+build.Previous+": delete it")
	}
	report := func(at ast.Node, text string) {
		problems = append(problems, positions.Position(at.Pos()).String()+": "+text)
	}
	compare := func(a, b ast.Expr) {
		if isOtherProtocol(a, b) || isOtherProtocol(b, a) {
			report(a, "compare a protocol number only with PreviousProtocol")
		}
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.BinaryExpr:
			if node.Op.Precedence() == token.EQL.Precedence() {
				compare(node.X, node.Y)
			}
		case *ast.SwitchStmt:
			for _, clause := range node.Body.List {
				for _, value := range clause.(*ast.CaseClause).List {
					compare(node.Tag, value)
				}
			}
		case *ast.Field:
			if len(node.Names) > 0 && abilityFlag.MatchString(node.Names[0].Name) && !isForPrevious {
				report(node, "a new ability needs no flag: compare the peer's protocol number with PreviousProtocol")
			}
		}
		return true
	})
	return problems
}

// isOtherProtocol reports whether a is a protocol number, and b is a fixed number other than PreviousProtocol.
func isOtherProtocol(a, b ast.Expr) bool {
	if literal, ok := b.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		return false
	}
	isAllowed := lastName(b) == "PreviousProtocol" || lastName(b) == "Protocol"
	return lastName(a) == "CurrentProtocol" || lastName(a) == "Protocol" && !isAllowed
}

// lastName returns the name that an identifier or a selector ends with, or "" for any other expression.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}
