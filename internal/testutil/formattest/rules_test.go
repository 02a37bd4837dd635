package formattest

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"iter"
	"reflect"
	"slices"
	"strings"
)

// shape is the set of this module's types that an encoder visits when it encodes some types.
type shape struct {
	program *program
	tagKey  string // "json" or "xmlrpc"

	seen    map[types.Type]bool
	structs []*types.Struct
	named   []*types.Named
	unnamed []*types.Var // fields for which the encoder uses the Go name
}

func newShape(p *program, tagKey string, roots []root) *shape {
	s := &shape{program: p, tagKey: tagKey, seen: map[types.Type]bool{}}
	for _, r := range roots {
		s.add(r.typ)
	}
	return s
}

func (s *shape) add(typ types.Type) {
	typ = types.Unalias(typ)
	if s.seen[typ] {
		return
	}
	s.seen[typ] = true
	switch typ := typ.(type) {
	case *types.Named:
		if pkg := typ.Obj().Pkg(); pkg != nil && s.program.packages[pkg.Path()] != nil {
			s.named = append(s.named, typ)
			s.add(typ.Underlying())
		}
	case *types.Map:
		s.add(typ.Key())
		s.add(typ.Elem())
	case interface{ Elem() types.Type }:
		s.add(typ.Elem())
	case *types.Struct:
		s.structs = append(s.structs, typ)
		for i := range typ.NumFields() {
			s.addField(typ.Field(i), reflect.StructTag(typ.Tag(i)))
		}
	}
}

func (s *shape) addField(field *types.Var, tag reflect.StructTag) {
	name, _, _ := strings.Cut(tag.Get(s.tagKey), ",")
	isFlattened := field.Embedded() && isStruct(field.Type())
	if name == "-" || !field.Exported() && !isFlattened {
		return
	}
	if name == "" && !isFlattened {
		s.unnamed = append(s.unnamed, field)
	}
	s.add(field.Type())
}

func isStruct(typ types.Type) bool {
	if pointer, ok := typ.(*types.Pointer); ok {
		typ = pointer.Elem()
	}
	_, ok := typ.Underlying().(*types.Struct)
	return ok
}

// fieldsWithoutName describes each field whose encoding changes if the field is renamed.
func (s *shape) fieldsWithoutName() []string {
	var problems []string
	for _, field := range s.unnamed {
		problems = append(problems,
			s.program.problem(field.Pos(), "the field %s needs a name in a %s tag", field.Name(), s.tagKey))
	}
	return problems
}

// constantsWithoutNumber describes each constant whose encoding changes if another one is inserted before it.
func (s *shape) constantsWithoutNumber() []string {
	var problems []string
	for spec := range nodesOf[*ast.ValueSpec](s.program) {
		constant, ok := s.program.info.Defs[spec.Names[0]].(*types.Const)
		if !ok || !s.isEncodedAsNumber(constant.Type()) {
			continue
		}
		if len(spec.Values) == 0 || usesIota(spec.Values[0]) {
			problems = append(problems, s.program.problem(spec.Pos(),
				"the constant %s is encoded: write = %s instead of using iota", constant.Name(), constant.Val()))
		}
	}
	return problems
}

func (s *shape) isEncodedAsNumber(typ types.Type) bool {
	named, ok := typ.(*types.Named)
	if !ok || !slices.Contains(s.named, named) {
		return false
	}
	method, _, _ := types.LookupFieldOrMethod(named, true, nil, "MarshalText")
	return method == nil
}

func usesIota(expr ast.Expr) bool {
	for node := range ast.Preorder(expr) {
		if name, ok := node.(*ast.Ident); ok && name.Name == "iota" {
			return true
		}
	}
	return false
}

// typesMissingFrom describes each struct type that is not part of pinned. It skips anonymous types and types that are
// declared in a function, which a test cannot name. The code uses them to read a few fields of another format.
func (s *shape) typesMissingFrom(pinned *shape) []string {
	var problems []string
	for _, named := range s.named {
		object := named.Obj()
		fields, ok := named.Underlying().(*types.Struct)
		if ok && fields.NumFields() > 0 && !pinned.seen[fields] && object.Parent() == object.Pkg().Scope() {
			problems = append(problems, s.program.problem(object.Pos(),
				"the type %s has no golden file: add formattest.Check to %s", object.Name(), registryFile))
		}
	}
	return problems
}

// nodesOf yields the nodes of one type in all files of a program.
func nodesOf[N ast.Node](p *program) iter.Seq[N] {
	return func(yield func(N) bool) {
		for _, file := range p.files {
			for node := range ast.Preorder(file) {
				if node, ok := node.(N); ok && !yield(node) {
					return
				}
			}
		}
	}
}

func (p *program) problem(pos token.Pos, format string, args ...any) string {
	return p.fset.Position(pos).String() + ": " + fmt.Sprintf(format, args...)
}
