package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// A Table is the set of methods that a server offers, including the system.* methods that describe them. Create
// it with [NewTable]. Set its fields before the first call, and do not change them afterwards.
type Table struct {
	// IsEnding, if not nil, reports whether the server is shutting down or reloading. A canceled call then returns
	// SHUTDOWN_STATE instead of FAILED.
	IsEnding func() bool
	// Guard, if not nil, is called before each method, including those inside system.multicall. If it returns
	// an error, the method is not called and the caller receives that error.
	Guard func(ctx context.Context, m *Method) error
	// Done, if not nil, is called with the outcome of each call that has valid arguments or is denied by
	// [Permit]. args is nil if a denied call had invalid arguments. Done must not block.
	Done func(ctx context.Context, m *Method, args Args, err error)
	// Log receives invalid requests, encoding errors and the stack of a method that panics. Nil means
	// [slog.Default].
	Log *slog.Logger
	// Help returns the text of system.methodHelp for a method. Nil means [Method.Help].
	Help func(m *Method) string
	// ShowsUsage, if not nil, selects the methods whose fault for a wrong number of arguments lists their parameters.
	// For the other methods, that fault has no details, as in Supervisor.
	ShowsUsage func(m *Method) bool

	methods map[string]*Method
	names   []string // names is sorted.
	// bulkSlots is a semaphore that limits the number of concurrent Bulk calls.
	bulkSlots chan struct{}
	budget    budget
	// isForwarding is true if another daemon executes the methods; see Forward.
	isForwarding bool
}

// NewTable returns a table with the given methods and the four system.* methods. It returns an error that names
// the method if a definition is invalid or a name is used twice.
func NewTable(methods ...Method) (*Table, error) {
	t := &Table{methods: map[string]*Method{}, bulkSlots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)-1))}
	for _, m := range slices.Concat(methods, systemMethods(t)) {
		if err := m.prepare(); err != nil {
			return nil, fmt.Errorf("method %s: %w", m.Name, err)
		}
		if _, known := t.methods[m.Name]; known {
			return nil, fmt.Errorf("method %s: is in the table already", m.Name)
		}
		t.methods[m.Name] = &m
		t.names = append(t.names, m.Name)
	}
	slices.Sort(t.names)
	return t, nil
}

// prepare validates the definition of a method, and converts the default of each optional parameter to its
// kind.
func (m *Method) prepare() error {
	namespace, name, _ := strings.Cut(m.Name, ".")
	if namespace == "" || name == "" || m.Fn == nil {
		return fmt.Errorf("needs a name with a namespace, and a function")
	}
	m.Params = slices.Clone(m.Params)
	optional := false
	for i := range m.Params {
		p := &m.Params[i]
		if optional && !p.Optional {
			return fmt.Errorf("parameter %s: must be optional like those before it", p.Name)
		}
		optional = p.Optional
		if !optional {
			continue
		}
		if err := p.prepare(); err != nil {
			return err
		}
	}
	return nil
}

// prepare converts the default of an optional parameter to its kind, or sets the zero value if there is no
// default.
func (p *Param) prepare() error {
	p.Members = slices.Clone(p.Members)
	for i := range p.Members {
		if err := p.Members[i].prepare(); err != nil {
			return err
		}
	}
	switch {
	case p.Members != nil:
		p.Default, _ = p.bindMembers(nil) // Binding an empty struct cannot fail.
		return nil
	case p.Default == nil:
		p.Default = p.Kind.zeroValue()
		return nil
	}
	var ok bool
	p.Default, ok = p.Kind.coerce(p.Default)
	if !ok {
		return fmt.Errorf("parameter %s: its default is not of type %s", p.Name, p.Kind)
	}
	return nil
}

// Lookup returns the method with exactly the given name, and reports whether it exists.
func (t *Table) Lookup(name string) (*Method, bool) {
	m, ok := t.methods[name]
	return m, ok
}

// Names returns the names of all methods, sorted.
func (t *Table) Names() []string { return slices.Clone(t.names) }

// Turn acquires a concurrency slot for a call of the named method. Only Bulk methods have to wait for a slot.
// The caller must call end after it has encoded the response. If ctx is canceled first, Turn returns ctx's
// error.
func (t *Table) Turn(ctx context.Context, name string) (end func(), err error) {
	if m := t.methods[name]; m == nil || !m.Bulk {
		return func() {}, nil
	}
	select {
	case t.bulkSlots <- struct{}{}:
		return func() { <-t.bulkSlots }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Call calls the named method and returns its result or its unchanged error. Use [AsFault] to convert the error
// for a client.
//
// Call itself returns the faults UNKNOWN_METHOD, INCORRECT_PARAMETERS and FORBIDDEN. It returns FAILED if the
// method panics, and BUSY if the result exceeds the memory that is available for requests; see [Table.Reserve].
func (t *Table) Call(ctx context.Context, name string, params []any) (any, error) {
	value, err := t.call(ctx, name, params)
	if err != nil || t.isForwarding {
		return value, err
	}
	return t.materialize(ctx, value)
}

// call is like Call, for callers that stream the result. The result may be a lazyResults or contain Text
// values.
func (t *Table) call(ctx context.Context, name string, params []any) (value any, err error) {
	m, ok := t.methods[name]
	if !ok {
		return nil, NewFault(UnknownMethod)
	}
	args, err := m.bind(params)
	// A permission error takes precedence over an error in the arguments.
	if fault := Permit(ctx, m.Access); fault != nil {
		if err != nil {
			args = nil
		}
		if t.Done != nil {
			t.Done(ctx, m, args, fault)
		}
		return nil, fault
	}
	if !m.takes(len(params)) && t.ShowsUsage != nil && t.ShowsUsage(m) {
		return nil, NewFault(IncorrectParameters, "expected "+m.usage())
	}
	if err != nil {
		return nil, err
	}
	if t.Done != nil {
		defer func() { t.Done(ctx, m, args, err) }()
	}
	defer func() {
		if cause := recover(); cause != nil {
			t.log().Error("method panicked", "method", name, "cause", cause, "stack", string(debug.Stack()))
			value, err = nil, NewFault(Failed, "internal error")
		}
	}()
	if t.Guard != nil {
		if err := t.Guard(ctx, m); err != nil {
			return nil, err
		}
	}
	value, err = m.Fn(ctx, args)
	if err != nil && context.Cause(ctx) == ErrTryAgain {
		return nil, ErrTryAgain
	}
	if err != nil && ctx.Err() != nil && AsFault(err).Code == Failed && t.IsEnding != nil && t.IsEnding() {
		return nil, NewFault(ShutdownState)
	}
	return value, err
}

// ReasonHeader is the HTTP response header that explains why a log cannot be followed.
const ReasonHeader = "Supvisors-Reason"

// ResumeTrailer is the HTTP trailer that ends a log stream when the server is being replaced, as in an upgrade.
// To continue the stream, the client passes its value as ?from= in the next request, or as ?resume= for
// /ops/logs.
const ResumeTrailer = "Supvisors-Resume"

// ErrTryAgain is the cause with which a server cancels the contexts of its calls when it hands over to a
// successor. The [Handler] then asks the clients to retry, with status 503 and a Retry-After header.
var ErrTryAgain = errors.New("the daemon is being upgraded: retry the request")

// Whole returns a context for a change that has several steps and must not stop halfway. The context survives
// the cancellation of ctx, as when the client disconnects, unless the cause is [ErrTryAgain].
func Whole(ctx context.Context) context.Context {
	detached, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		if cause := context.Cause(ctx); cause == ErrTryAgain {
			cancel(cause)
		}
	})
	return detached
}

func (t *Table) log() *slog.Logger {
	if t.Log != nil {
		return t.Log
	}
	return slog.Default()
}

// Forward turns the table into a proxy for another daemon: call executes every method, including the system.*
// methods. The table still validates the arguments and fills in defaults. It does not reserve memory for the
// results, so call must do that; see ClientConfig.Reserve.
func (t *Table) Forward(call func(ctx context.Context, name string, args Args) (any, error)) {
	t.isForwarding = true
	for name, m := range t.methods {
		m.Fn = func(ctx context.Context, args Args) (any, error) { return call(ctx, name, args) }
	}
}
