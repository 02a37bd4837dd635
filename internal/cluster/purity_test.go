package cluster

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// allowedImports lists the packages that this package may import. The list keeps out clocks, randomness,
// goroutines, locks, files and the network.
var allowedImports = []string{"cmp", "errors", "fmt", "hash/fnv", "iter", "maps", "reflect", "slices", "strconv",
	"strings", "time", "encoding/base64",
	"github.com/supvisors/supvisors/internal/lib/secret",
	"github.com/supvisors/supvisors/internal/lib/caller", "github.com/supvisors/supvisors/internal/process/dependency",
	"github.com/supvisors/supvisors/internal/lib/legacy",
	"github.com/supvisors/supvisors/internal/cluster/settings",
	"github.com/supvisors/supvisors/internal/cluster/identity",
	"github.com/supvisors/supvisors/internal/cluster/sticky",
	"github.com/supvisors/supvisors/internal/cluster/plan",
	"github.com/supvisors/supvisors/internal/process/domain",
	// A hybrid clock is a counter that the cores of one node share. It gets the time from its caller.
	"github.com/supvisors/supvisors/internal/cluster/hlc",
	"github.com/supvisors/supvisors/internal/process", "github.com/supvisors/supvisors/rules"}

// allowedOfTime lists the permitted identifiers of package time. None of them reads the clock.
var allowedOfTime = []string{"Time", "Duration", "Second", "Millisecond"}

// allowedOfFmt lists the permitted identifiers of package fmt. None of them prints.
var allowedOfFmt = []string{"Sprintf", "Sprint", "Appendf", "Errorf", "Stringer"}

// TestPurity checks that the Core depends only on its events. It inspects the source code, because no run could
// prove that.
func TestPurity(t *testing.T) {
	var names []string
	for _, pattern := range []string{"*.go", "identity/*.go", "plan/*.go", "settings/*.go", "sticky/*.go"} {
		found, err := filepath.Glob(pattern)
		if len(found) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		names = append(names, found...)
	}
	files := 0
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		files++
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, problem := range impurities(file) {
			t.Errorf("%s: %s", fset.Position(problem.pos), problem.text)
		}
	}
	if files < 10 {
		t.Errorf("only %d files were read", files)
	}
}

type impurity struct {
	pos  token.Pos
	text string
}

func impurities(file *ast.File) []impurity {
	var found []impurity
	add := func(n ast.Node, text string) { found = append(found, impurity{n.Pos(), text}) }
	for _, spec := range file.Imports {
		if path, _ := strconv.Unquote(spec.Path.Value); !slices.Contains(allowedImports, path) {
			add(spec, "imports "+path)
		}
		if spec.Name != nil {
			add(spec, "gives an import another name")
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
			if ok && pkg.Name == "time" && !slices.Contains(allowedOfTime, n.Sel.Name) {
				add(n, "uses time."+n.Sel.Name)
			}
			if ok && pkg.Name == "fmt" && !slices.Contains(allowedOfFmt, n.Sel.Name) {
				add(n, "uses fmt."+n.Sel.Name)
			}
		}
		return true
	})
	return found
}

// TestImpurities checks that the analysis in TestPurity detects each forbidden construct.
func TestImpurities(t *testing.T) {
	const source = `package p
import ("math/rand"; clock "time"; "time"; "fmt"; "sync")
func init() {}
func f(c chan int) {
	go f(nil)
	c <- 1
	select {}
	_ = time.Now()
	_ = time.Duration(3) * time.Second
	fmt.Println(rand.Int(), clock.Time{}, sync.Mutex{})
}`
	file, err := parser.ParseFile(token.NewFileSet(), "p.go", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range impurities(file) {
		got = append(got, p.text)
	}
	want := []string{"imports math/rand", "gives an import another name", "imports sync", "has an init function",
		"uses a channel",
		"starts a goroutine", "uses a channel", "uses a channel", "uses time.Now", "uses fmt.Println"}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}
