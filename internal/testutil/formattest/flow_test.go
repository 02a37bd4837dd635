package formattest

import (
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// jsonSinks are the functions of encoding/json that encode or decode an argument, with the index of that argument.
var jsonSinks = map[string]int{
	"encoding/json.Marshal":           0,
	"encoding/json.MarshalIndent":     0,
	"encoding/json.Unmarshal":         1,
	"(*encoding/json.Encoder).Encode": 0,
	"(*encoding/json.Decoder).Decode": 0,
}

// root is a type whose values reach a sink, and the expression through which they do.
type root struct {
	typ types.Type
	pos token.Pos
}

// flow knows which expressions a variable may get its value from, regardless of the order of statements. That is enough
// to follow a value of type any from json.Marshal back through helpers such as Folder.Save to a concrete type.
type flow struct {
	*program
	sources       map[types.Object][]ast.Expr // for variables, parameters, fields, and the first results of functions
	typeArguments map[*types.TypeParam][]root
	methods       map[string][]*types.Func // concrete methods, by name
	calls         []*ast.CallExpr
}

func newFlow(p *program) *flow {
	f := &flow{
		program:       p,
		sources:       map[types.Object][]ast.Expr{},
		typeArguments: map[*types.TypeParam][]root{},
		methods:       map[string][]*types.Func{},
	}
	for _, file := range p.files {
		for _, decl := range file.Decls {
			var function *types.Func
			if decl, ok := decl.(*ast.FuncDecl); ok {
				function = p.info.Defs[decl.Name].(*types.Func)
				if decl.Recv != nil {
					f.methods[function.Name()] = append(f.methods[function.Name()], function)
				}
			}
			ast.Inspect(decl, func(node ast.Node) bool {
				f.record(node, function)
				return true
			})
		}
	}
	for _, call := range f.calls {
		f.recordArguments(call)
	}
	return f
}

// record notes the assignments that a node makes. The node is part of function, or of no function if that is nil.
func (f *flow) record(node ast.Node, function *types.Func) {
	switch node := node.(type) {
	case *ast.CallExpr:
		f.calls = append(f.calls, node)
	case *ast.AssignStmt:
		for i, value := range node.Rhs {
			f.assign(f.objectOf(node.Lhs[i]), value)
		}
	case *ast.ValueSpec:
		for i, value := range node.Values {
			f.assign(f.objectOf(node.Names[i]), value)
		}
	case *ast.CompositeLit:
		fields, _ := f.info.TypeOf(node).Underlying().(*types.Struct)
		for i, element := range node.Elts {
			if pair, keyed := element.(*ast.KeyValueExpr); keyed {
				f.assign(f.objectOf(pair.Key), pair.Value)
			} else if fields != nil {
				f.assign(fields.Field(i), element)
			}
		}
	case *ast.ReturnStmt:
		if function != nil && len(node.Results) > 0 {
			f.assign(function, node.Results[0])
		}
	case *ast.Ident:
		f.recordInstance(node)
	}
}

func (f *flow) assign(target types.Object, value ast.Expr) {
	if target != nil {
		f.sources[target] = append(f.sources[target], value)
	}
}

// recordInstance notes the type arguments of a generic function.
func (f *flow) recordInstance(name *ast.Ident) {
	function, ok := f.info.Uses[name].(*types.Func)
	if !ok {
		return
	}
	arguments := f.info.Instances[name].TypeArgs
	for i := range arguments.Len() {
		parameter := function.Signature().TypeParams().At(i)
		f.typeArguments[parameter] = append(f.typeArguments[parameter], root{typ: arguments.At(i), pos: name.Pos()})
	}
}

// recordArguments assigns the arguments of a call to the parameters of each function that it may call.
func (f *flow) recordArguments(call *ast.CallExpr) {
	for _, callee := range f.callees(call) {
		parameters := callee.Signature().Params()
		for i, argument := range call.Args {
			f.assign(parameters.At(min(i, parameters.Len()-1)), argument)
		}
	}
}

// callees returns the function that a call names, or the implementations if it names a method of an interface.
func (f *flow) callees(call *ast.CallExpr) []*types.Func {
	function, ok := f.objectOf(call.Fun).(*types.Func)
	if !ok {
		return nil
	}
	function = function.Origin()
	if receiver := function.Signature().Recv(); receiver == nil || !types.IsInterface(receiver.Type()) {
		return []*types.Func{function}
	}
	var implementations []*types.Func
	for _, method := range f.methods[function.Name()] {
		if types.Identical(method.Type(), function.Type()) {
			implementations = append(implementations, method)
		}
	}
	return implementations
}

// objectOf returns the variable, field or function that an expression names or indexes, or nil.
func (f *flow) objectOf(expr ast.Expr) types.Object {
	switch expr := ast.Unparen(expr).(type) {
	case *ast.Ident:
		return f.info.ObjectOf(expr)
	case *ast.SelectorExpr:
		return f.objectOf(expr.Sel)
	case *ast.IndexExpr:
		return f.objectOf(expr.X)
	case *ast.IndexListExpr:
		return f.objectOf(expr.X)
	}
	return nil
}

// roots returns the types that reach the sinks. A root has an interface type if its value could not be traced.
func (f *flow) roots(sinks map[string]int) []root {
	tracer := tracer{flow: f, seen: map[types.Object]bool{}}
	for _, call := range f.calls {
		for _, callee := range f.callees(call) {
			if index, ok := sinks[strings.TrimPrefix(callee.FullName(), module)]; ok {
				tracer.traceExpr(call.Args[index])
			}
		}
	}
	return tracer.roots
}

// tracer follows values backwards, and collects the concrete types that it arrives at.
type tracer struct {
	*flow
	seen  map[types.Object]bool
	roots []root
}

func (t *tracer) traceExpr(expr ast.Expr) {
	typ := t.info.TypeOf(expr)
	if tuple, ok := typ.(*types.Tuple); ok {
		typ = tuple.At(0).Type()
	}
	if _, isParameter := typ.(*types.TypeParam); isParameter || !types.IsInterface(typ) {
		t.traceType(root{typ: typ, pos: expr.Pos()})
		return
	}
	origins := []types.Object{t.objectOf(expr)}
	if call, ok := expr.(*ast.CallExpr); ok {
		for _, callee := range t.callees(call) {
			origins = append(origins, callee)
		}
	}
	traced := false
	for _, origin := range origins {
		traced = traced || len(t.sources[origin]) > 0
		if t.seen[origin] {
			continue
		}
		t.seen[origin] = true
		for _, source := range t.sources[origin] {
			t.traceExpr(source)
		}
	}
	if !traced {
		t.roots = append(t.roots, root{typ: typ, pos: expr.Pos()})
	}
}

func (t *tracer) traceType(r root) {
	switch typ := r.typ.(type) {
	case *types.Pointer:
		t.traceType(root{typ: typ.Elem(), pos: r.pos})
	case *types.TypeParam:
		if t.seen[typ.Obj()] {
			return
		}
		t.seen[typ.Obj()] = true
		for _, argument := range t.typeArguments[typ] {
			t.traceType(argument)
		}
	default:
		t.roots = append(t.roots, r)
	}
}
