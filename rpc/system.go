package rpc

import (
	"context"
	"fmt"
	"strings"
)

// multicall is the name of the method that makes several calls in one request. It may not be called
// recursively.
const multicall = "system.multicall"

// maxCalls limits the number of calls in one multicall.
const maxCalls = 10_000

// systemMethods returns the system.* methods for introspection and multicall, which Supervisor also provides.
func systemMethods(t *Table) []Method {
	name := []Param{{Name: "name", Kind: String, Doc: "The name of the method."}}
	return []Method{
		{
			Name:   "system.listMethods",
			Access: Read,
			Doc:    "Lists the names of all methods, sorted.",
			Result: Result{Kind: Array, Doc: "The names.", Type: []string(nil)},
			Fn:     func(context.Context, Args) (any, error) { return t.Names(), nil },
		},
		{
			Name:   "system.methodHelp",
			Access: Read,
			Doc:    "Returns the description of a method, its parameters and its result.",
			Params: name,
			Result: Result{Kind: String, Doc: "The text.", Type: ""},
			Fn: func(_ context.Context, args Args) (any, error) {
				m, ok := t.Lookup(args.String(0))
				if !ok {
					return nil, NewFault(SignatureUnsupported)
				}
				if t.Help != nil {
					return t.Help(m), nil
				}
				return m.Help(), nil
			},
		},
		{
			Name:   "system.methodSignature",
			Access: Read,
			Doc:    "Returns the result type of a method, followed by the types of its parameters.",
			Params: name,
			Result: Result{Kind: Array, Doc: "The names of the types.", Type: []string(nil)},
			Fn: func(_ context.Context, args Args) (any, error) {
				m, ok := t.Lookup(args.String(0))
				if !ok {
					return nil, NewFault(SignatureUnsupported)
				}
				return m.Signature(), nil
			},
		},
		{
			Name:   multicall,
			Access: Read,
			Doc: "Makes several calls, one after the other, each when the one before it has its result. " +
				"A call is a struct of the method's name, methodName, and its parameters, the array params.",
			Params: []Param{{Name: "calls", Kind: Array, Secret: true, Doc: "The calls."}},
			Result: Result{
				Kind: Array, Type: []any(nil),
				Doc: "The result of each call; for one that fails a struct of faultCode and faultString.",
			},
			Fn: func(ctx context.Context, args Args) (any, error) { return t.multicall(ctx, args.Array(0)) },
		},
	}
}

// Help returns the default text of system.methodHelp for the method. The description is followed by lines of
// the form "@param type name text" and "@return type result text", which tools parse.
func (m *Method) Help() string {
	var b strings.Builder
	b.WriteString(m.Doc + "\n\n")
	for i := range m.Params {
		p := &m.Params[i]
		fmt.Fprintf(&b, "@param %s %s  %s\n", p.TypeWord(), p.Name, p.Doc)
	}
	fmt.Fprintf(&b, "@return %s result  %s\n", m.Result.Kind, m.Result.Doc)
	return b.String()
}

// Signature returns the result of system.methodSignature: the type of the result, then the types of the
// parameters.
func (m *Method) Signature() []string {
	words := []string{m.Result.Kind.String()}
	for i := range m.Params {
		words = append(words, m.Params[i].TypeWord())
	}
	return words
}

// multicall makes the calls in order, each after the previous result has been consumed. If the client
// disconnects, the remaining read-only calls are skipped. The other calls still run, so that no change is left
// half done.
func (t *Table) multicall(ctx context.Context, calls []any) (any, error) {
	if len(calls) > maxCalls {
		return nil, NewFault(IncorrectParameters, fmt.Sprintf("one %s can have at most %d calls", multicall, maxCalls))
	}
	return lazyResults(func(yield func(any) bool) {
		wanted := true
		for _, call := range calls {
			wanted = wanted && ctx.Err() == nil
			value, err := t.callOne(ctx, call, wanted)
			if err != nil {
				value = AsFault(err)
			}
			wanted = wanted && yield(value)
			closeTexts(value)
		}
	}), nil
}

// callOne makes the call that one element of a multicall describes. It skips a read-only call if wanted is
// false.
func (t *Table) callOne(ctx context.Context, call any, wanted bool) (any, error) {
	members, ok := call.(Map)
	if !ok {
		return nil, NewFault(IncorrectParameters, "a call is a struct")
	}
	name, _ := members.Get("methodName")
	if name == nil {
		return nil, NewFault(IncorrectParameters, "No methodName")
	}
	method, ok := name.(string)
	if !ok {
		return nil, NewFault(IncorrectParameters, "methodName is not of type string")
	}
	if method == multicall {
		return nil, NewFault(IncorrectParameters, "Recursive system.multicall forbidden")
	}
	params, given := members.Get("params")
	list, ok := params.([]any)
	if given && !ok {
		return nil, NewFault(IncorrectParameters, "params is not of type array")
	}
	switch m := t.methods[method]; {
	case m == nil:
	case m.Access != Read:
		// A change must complete even if the client disconnects, because the next call may depend on it.
		ctx = context.WithoutCancel(ctx)
	case !wanted:
		return nil, nil
	}
	return t.call(ctx, method, list)
}
