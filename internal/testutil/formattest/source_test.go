package formattest

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// clientPackages encode JSON only for clients, or read what a client sends. Their fields need explicit names, but no
// golden files, because the tests of each API pin its documents. The dashboard lists what it sends to other nodes all
// the same.
var clientPackages = []string{"rest", "internal/ctl", "internal/cli/importer", "internal/operate/dashboard"}

// untraceable lists the packages that pass a value to encoding/json whose type the analysis cannot find, with the
// number of such places. Each of these values must be covered in another way.
var untraceable = map[string]int{
	"internal/state/history/eventlog":  1, // The Source of a Record.
	"internal/state":                   1, // A fresh value of the type that Load got.
	"internal/cluster/node":            1, // A api.Action, which the peer decodes.
	"internal/daemon/parts/clustering": 1, // A stats.Sample. Its package pins both kinds.
	"rest/agent":                       2, // An eventlog.Record.
	"rest/device":                      1, // Parts of the documents of the device API.
}

// TestSource checks all types that the two commands encode or decode.
func TestSource(t *testing.T) {
	slowtest.SkipIfShort(t)
	p := loadProgram(t, module+"supvisors", module+"supervisorctl")
	f := newFlow(p)
	roots := slices.DeleteFunc(f.roots(jsonSinks), func(r root) bool { return p.isIn(r, "internal/testutil") })
	internalRoots := slices.DeleteFunc(slices.Clone(roots), func(r root) bool { return p.isIn(r, clientPackages...) })
	internal := newShape(p, "json", internalRoots)

	t.Run("JSON fields have names", func(t *testing.T) {
		report(t, newShape(p, "json", roots).fieldsWithoutName())
	})
	t.Run("XML-RPC fields have names", func(t *testing.T) {
		s := newShape(p, "xmlrpc", nil)
		s.seen[p.packages[module+"rpc"].Scope().Lookup("Map").Type()] = true // Its names are data, not fields.
		for _, r := range xmlrpcRoots(f) {
			s.add(r.typ)
		}
		report(t, s.fieldsWithoutName())
	})
	t.Run("constants have numbers", func(t *testing.T) {
		report(t, internal.constantsWithoutNumber())
	})
	t.Run("types have golden files", func(t *testing.T) {
		check := p.packages[module+"internal/testutil/formattest"].Scope().Lookup("Check").(*types.Func)
		pinned := newShape(p, "json", f.typeArguments[check.Signature().TypeParams().At(0)])
		report(t, internal.typesMissingFrom(pinned))
	})
	t.Run("all values are traced", func(t *testing.T) {
		found := map[string][]string{}
		for _, r := range roots {
			if types.IsInterface(r.typ) {
				found[p.folderOf(r)] = append(found[p.folderOf(r)], p.fset.Position(r.pos).String())
			}
		}
		for folder, places := range found {
			if len(places) > untraceable[folder] {
				t.Errorf("%s: got %d values of unknown type, want at most %d; pass a concrete type:\n%s",
					folder, len(places), untraceable[folder], strings.Join(places, "\n"))
			}
		}
	})
	t.Run("no encoder without tags is used", func(t *testing.T) {
		for spec := range nodesOf[*ast.ImportSpec](p) {
			if path := spec.Path.Value; path == `"encoding/gob"` || strings.Contains(path, "msgpack") {
				t.Error(p.problem(spec.Pos(), "%s encodes Go field names, and no test pins them: use JSON", path))
			}
		}
	})
}

// xmlrpcRoots returns the types that the table of methods declares as results, and all structs with an xmlrpc tag.
func xmlrpcRoots(f *flow) []root {
	tracer := tracer{flow: f, seen: map[types.Object]bool{}}
	result := f.packages[module+"rpc"].Scope().Lookup("Result").Type().Underlying().(*types.Struct)
	for field := range result.Fields() {
		for _, source := range f.sources[field] {
			tracer.traceExpr(source)
		}
	}
	for node := range nodesOf[*ast.StructType](f.program) {
		hasTag := func(field *ast.Field) bool {
			return field.Tag != nil && strings.Contains(field.Tag.Value, "xmlrpc:")
		}
		if slices.ContainsFunc(node.Fields.List, hasTag) {
			tracer.traceExpr(node)
		}
	}
	return tracer.roots
}

// folderOf returns the folder of the package in which a root is passed on, relative to the module.
func (p *program) folderOf(r root) string {
	for path, pkg := range p.packages {
		if pkg.Scope().Innermost(r.pos) != nil {
			return strings.TrimPrefix(path, module)
		}
	}
	return ""
}

// isIn reports whether a root is passed on in one of some folders, or below it.
func (p *program) isIn(r root, folders ...string) bool {
	own := p.folderOf(r) + "/"
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(own, folder+"/") })
}

func report(t *testing.T, problems []string) {
	t.Helper()
	for _, problem := range problems {
		t.Error(problem)
	}
}

// TestRules checks that the analysis follows values through helpers, and finds the mistakes in testdata/mistakes.
func TestRules(t *testing.T) {
	p := loadProgram(t, "./testdata/mistakes")
	roots := slices.DeleteFunc(newFlow(p).roots(jsonSinks), func(r root) bool {
		return !p.isIn(r, "internal/testutil/formattest/testdata")
	})
	s := newShape(p, "json", roots)
	problems := slices.Concat(s.fieldsWithoutName(), s.constantsWithoutNumber())
	var got []string
	for _, problem := range problems {
		got = append(got, strings.Fields(problem)[3]) // The position is followed by "the field NAME".
	}
	slices.Sort(got)
	want := []string{"Direct", "Embedded", "First", "Generic", "InMap", "OnlyOption", "Second", "ViaInterface"}
	if !slices.Equal(got, want) {
		t.Errorf("got problems with %q, want %q:\n%s", got, want, strings.Join(problems, "\n"))
	}
	if got := s.typesMissingFrom(newShape(p, "json", nil)); len(got) != 5 {
		t.Errorf("types without a golden file: got %q, want all 5 structs", got)
	}
}
