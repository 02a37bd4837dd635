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

// Table is the set of methods that a daemon offers, with the system.* methods that describe them. It does not change once
// its doors are open: set the fields before.
type Table struct {
	// Guard is asked before each call, those inside system.multicall included; its error is the answer. nil lets all pass.
	Guard func(ctx context.Context, m *Method) error
	// Done, if set, is told of each call that is made or not permitted, with its error. args is nil for wrong ones. It must not wait.
	Done func(ctx context.Context, m *Method, args Args, err error)
	// Log gets the stack of a method that panics. nil is slog.Default().
	Log *slog.Logger

	rows  map[string]*Method
	names []string // sorted
	bulk  chan struct{}
	held  budget
	afar  bool // another daemon has the methods
}

// NewTable makes a table of these methods and adds the four system.* methods. An error tells the row that cannot be used.
func NewTable(methods ...Method) (*Table, error) {
	t := &Table{rows: map[string]*Method{}, bulk: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)-1))}
	for _, m := range slices.Concat(methods, systemMethods(t)) {
		if err := m.prepare(); err != nil {
			return nil, fmt.Errorf("method %s: %w", m.Name, err)
		}
		if _, known := t.rows[m.Name]; known {
			return nil, fmt.Errorf("method %s: is in the table already", m.Name)
		}
		t.rows[m.Name] = &m
		t.names = append(t.names, m.Name)
	}
	slices.Sort(t.names)
	return t, nil
}

// prepare checks a row and gives each optional parameter a default of its kind.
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

// prepare gives an optional parameter a default of its kind.
func (p *Param) prepare() error {
	p.Members = slices.Clone(p.Members)
	for i := range p.Members {
		if err := p.Members[i].prepare(); err != nil {
			return err
		}
	}
	switch {
	case p.Members != nil:
		p.Default, _ = p.bindMembers(nil) // with nothing in it, nothing is wrong
		return nil
	case p.Default == nil:
		p.Default = p.Kind.zero()
		return nil
	}
	var ok bool
	p.Default, ok = p.Kind.coerce(p.Default)
	if !ok {
		return fmt.Errorf("parameter %s: its default is not of type %s", p.Name, p.Kind)
	}
	return nil
}

// Lookup returns the method of exactly that name.
func (t *Table) Lookup(name string) (*Method, bool) {
	m, ok := t.rows[name]
	return m, ok
}

// Names returns the names of all methods, sorted.
func (t *Table) Names() []string { return slices.Clone(t.names) }

// Turn waits until a call of the method may be worked on, which is at once except for Bulk methods. The caller must call end after it has encoded the
// answer. If the client leaves first, Turn returns the error of ctx.
func (t *Table) Turn(ctx context.Context, name string) (end func(), err error) {
	if m := t.rows[name]; m == nil || !m.Bulk {
		return func() {}, nil
	}
	select {
	case t.bulk <- struct{}{}:
		return func() { <-t.bulk }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Call calls a method: its value, or the error of the method as it is. AsFault makes of it what a caller gets to see.
// UNKNOWN_METHOD and INCORRECT_PARAMETERS come from here, as do FAILED for a method that panics, and BUSY for a value that would take more memory
// than there is for requests; see [Table.Reserve].
func (t *Table) Call(ctx context.Context, name string, params []any) (any, error) {
	value, err := t.call(ctx, name, params)
	if err != nil || t.afar {
		return value, err
	}
	return t.whole(ctx, value)
}

// call is Call for who writes the value as it comes: there may be results and Texts in it.
func (t *Table) call(ctx context.Context, name string, params []any) (value any, err error) {
	m, ok := t.rows[name]
	if !ok {
		return nil, NewFault(UnknownMethod)
	}
	args, err := m.bind(params)
	if fault := Permit(ctx, m.Access); fault != nil { // before any complaint about arguments
		if err != nil {
			args = nil
		}
		if t.Done != nil {
			t.Done(ctx, m, args, fault)
		}
		return nil, fault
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
	return value, err
}

// ReasonHeader is the header that tells why a log cannot be followed.
const ReasonHeader = "Supvisors-Reason"

// ResumeTrailer is the trailer of a log that is followed, when the server changes: what to put behind ?from= (?resume= for /ops/logs) for the next one to
// go on.
const ResumeTrailer = "Supvisors-Resume"

// ErrTryAgain is the cause with which a server ends the contexts of calls that another one goes on with: their callers are told to ask again, by status
// 503 and Retry-After.
var ErrTryAgain = errors.New("the server changes, ask again")

// Whole returns a context for a change of several steps. The caller does not end it by going away, but ErrTryAgain does.
func Whole(ctx context.Context) context.Context {
	all, end := context.WithCancelCause(context.WithoutCancel(ctx))
	context.AfterFunc(ctx, func() {
		if cause := context.Cause(ctx); cause == ErrTryAgain {
			end(cause)
		}
	})
	return all
}

func (t *Table) log() *slog.Logger {
	if t.Log != nil {
		return t.Log
	}
	return slog.Default()
}

// Forward has all methods, system.* too, done by call, which stands for another daemon: the rows only describe them. args has the
// defaults of what was left out. The memory of the values is up to call; see ClientConfig.Reserve.
func (t *Table) Forward(call func(ctx context.Context, name string, args Args) (any, error)) {
	t.afar = true
	for name, m := range t.rows {
		m.Fn = func(ctx context.Context, args Args) (any, error) { return call(ctx, name, args) }
	}
}
