package apitest

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/reference"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rpc"
)

// Daemon is a Supervisor with real children and its method table, behind an HTTP server.
type Daemon struct {
	T      *testing.T
	Sup    *supervisortest.Supervisor
	Deps   api.Deps
	Table  *rpc.Table
	Server *httptest.Server
	Client *rpc.Client

	disabilities *supvisors.Disabilities
	// notify receives the events of Sup.
	notify atomic.Pointer[func(event.Event)]
}

// NewDaemon starts the programs of a configuration. change may replace dependencies of the table.
func NewDaemon(t *testing.T, programs string, change func(*Daemon)) *Daemon {
	t.Helper()
	d := &Daemon{T: t}
	crashes := crash.Open("", slog.New(slog.DiscardHandler))
	t.Cleanup(crashes.Close)
	var marks *logfile.TimeIndex
	d.Sup = supervisortest.New(t, programs, func(s *supervisortest.Supervisor, deps *supervisor.Deps) {
		deps.Notify, deps.Disabled = d.heard, d.disabled(s.Path("disabilities.json"))
		deps.Crashed = func(c child.Crash) { crashes.Add(crash.NewReport(c)) }
		marks = logfile.OpenTimeIndex(s.Path("times"), slog.New(slog.DiscardHandler))
		t.Cleanup(marks.Close)
		deps.Marks = marks
	})
	d.Deps = Deps(t, d.Sup)
	d.Deps.Crashes, d.Deps.Marks = crashes, marks
	if change != nil {
		change(d)
	}
	if d.Deps.IsClustered {
		d.Deps.Disabilities = d.disabilities
	}
	var err error
	if d.Table, err = api.Table(d.Deps); err != nil {
		t.Fatal(err)
	}
	d.Server = httptest.NewServer(&rpc.Handler{Table: d.Table})
	t.Cleanup(d.Server.Close)
	if d.Client, err = rpc.NewClient(rpc.ClientConfig{URL: d.Server.URL}); err != nil {
		t.Fatal(err)
	}
	d.Sup.Log.Info("supervisord started")
	d.Sup.Start()
	return d
}

func (d *Daemon) heard(ev event.Event) {
	if notify := d.notify.Load(); notify != nil {
		(*notify)(ev)
	}
}

// disabled returns the programs that an earlier run of the daemon disabled.
func (d *Daemon) disabled(path string) []string {
	d.T.Helper()
	folder, err := state.OpenFolder(filepath.Join(d.T.TempDir(), "state"))
	if err != nil {
		d.T.Fatal(err)
	}
	if d.disabilities, err = supvisors.OpenDisabilities(folder, path); err != nil {
		d.T.Fatal(err)
	}
	return d.disabilities.Disabled()
}

// Call calls a method over HTTP. It returns a fault as an *rpc.Fault, and fails the test on any other error.
func (d *Daemon) Call(method string, args ...any) (any, error) {
	d.T.Helper()
	var value any
	err := d.Client.Call(d.T.Context(), method, &value, args...)
	var fault *rpc.Fault
	if err != nil && !errors.As(err, &fault) {
		d.T.Fatalf("%s%v: %v", method, args, err)
	}
	if fault != nil {
		d.checkFaultIsDocumented(method, fault)
	}
	return value, err
}

// Want calls a method and checks its result.
func (d *Daemon) Want(want any, method string, args ...any) {
	d.T.Helper()
	got, err := d.Call(method, args...)
	if err != nil || !reflect.DeepEqual(got, want) {
		d.T.Errorf("%s%v: got %#v, %v\nwant %#v", method, args, got, err, want)
	}
}

// WantFault calls a method and checks that it returns the given fault.
func (d *Daemon) WantFault(code int, text, method string, args ...any) {
	d.T.Helper()
	got, err := d.Call(method, args...)
	var fault *rpc.Fault
	if !errors.As(err, &fault) {
		d.T.Errorf("%s%v: got %#v, want a fault %s", method, args, got, text)
	} else if *fault != (rpc.Fault{Code: code, Text: text}) {
		d.T.Errorf("%s%v: got %v\nwant fault %d: %s", method, args, fault, code, text)
	}
}

// WaitText waits until a file of the daemon contains a text.
func (d *Daemon) WaitText(name, text string) {
	d.T.Helper()
	supervisortest.Until(d.T, name+" contains "+text, func() bool {
		data, err := os.ReadFile(d.Sup.Path(name))
		return err == nil && strings.Contains(string(data), text)
	})
}

// Ask calls a method that must not fail.
func (d *Daemon) Ask(method string, args ...any) any {
	d.T.Helper()
	value, err := d.Call(method, args...)
	if err != nil {
		d.T.Fatalf("%s%v: %v", method, args, err)
	}
	return value
}

// List calls a method that returns an array of structs, and returns the named member of each struct.
func (d *Daemon) List(member, method string, args ...any) []any {
	d.T.Helper()
	all := []any{}
	for _, item := range d.Ask(method, args...).([]any) {
		all = append(all, Member(d.T, item, member))
	}
	return all
}

// checkFaultIsDocumented fails the test if the reference of a method lacks a fault that the method has returned.
func (d *Daemon) checkFaultIsDocumented(method string, fault *rpc.Fault) {
	d.T.Helper()
	m, exists := d.Table.Lookup(method)
	if exists && !strings.Contains(reference.Help(m), fmt.Sprintf("\n@fault %d ", fault.Code)) {
		d.T.Errorf("%s returned %v, which internal/api/reference/faults.txt does not list for it", method, fault)
	}
}
