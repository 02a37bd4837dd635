package faults

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

func TestFaults(t *testing.T) {
	wrap := func(err error) error { return fmt.Errorf("do g:p: %w", err) }
	for _, c := range []struct {
		err  error
		code int
		text string
	}{
		{supervisor.ErrBadName, rpc.BadName, "BAD_NAME: name"},
		{supervisor.ErrAlreadyAdded, rpc.AlreadyAdded, "ALREADY_ADDED: name"},
		{supervisor.ErrStillRunning, rpc.StillRunning, "STILL_RUNNING: name"},
		{supervisor.ErrAbnormalTermination, rpc.AbnormalTermination, "ABNORMAL_TERMINATION: name"},
		{supervisor.ErrShuttingDown, rpc.ShutdownState, "SHUTDOWN_STATE"},
		{&logfile.NoFileError{}, rpc.NoFile, "NO_FILE"},
		{&logfile.NoFileError{Path: "/x"}, rpc.NoFile, "NO_FILE: /x"},
		{process.ErrAlreadyStarted, rpc.AlreadyStarted, "ALREADY_STARTED: name"},
		{process.ErrNotRunning, rpc.NotRunning, "NOT_RUNNING: name"},
		{process.ErrDisabled, rpc.Disabled, "DISABLED: name"},
		{fmt.Errorf("%w: %w", supervisor.ErrAbnormalTermination, child.ErrUnresponsive), rpc.AbnormalTermination,
			"ABNORMAL_TERMINATION: name; it does not respond: one of its files may be on an unresponsive disk"},
		{process.ErrUnknownState, rpc.AbnormalTermination,
			"ABNORMAL_TERMINATION: name; the daemon may not signal it, and does not know whether it runs"},
		{process.ErrHeld, rpc.BadName, "BAD_NAME: name"},
		{child.ErrNoStdin, rpc.NoFile, "NO_FILE: name"},
		{child.ErrNullStdin, rpc.NoFile,
			"NO_FILE: name; its standard input is /dev/null: set stdin=pipe to send it input"},
		{child.ErrStdinFull, rpc.Failed, "FAILED: do g:p: stdin is full: the process has not read its earlier input"},
		{child.ErrClosed, rpc.BadName, "BAD_NAME: name"},
		{&child.CommandError{
			Kind: child.ErrNotFound,
			Text: "can't find command 'x'",
		}, rpc.NoFile, "NO_FILE: can't find command 'x'"},
		{&child.CommandError{Kind: child.ErrNotExecutable, Text: "no"}, rpc.NotExecutable, "NOT_EXECUTABLE: no"},
		{&child.CommandError{Kind: child.ErrBadCommand, Text: "bad"}, rpc.NotExecutable, "NOT_EXECUTABLE: bad"},
		{&child.SpawnError{Text: "why"}, rpc.SpawnError, "SPAWN_ERROR: name"},
		{&child.SignalError{PID: 5, Signal: syscall.SIGHUP, Err: syscall.EPERM}, rpc.Failed,
			"FAILED: do g:p: signal SIGHUP to pid 5: operation not permitted"},
		{&config.Error{Problems: []config.Problem{{Section: "s", Text: "first"}, {Text: "second"}}}, rpc.CantReread,
			"CANT_REREAD: first"},
		{fmt.Errorf("%w: %w", logfile.ErrFailed, syscall.EACCES), rpc.Failed, "FAILED"},
		{logfile.ErrBadArguments, rpc.BadArguments, "BAD_ARGUMENTS"},
		{ErrBadSignal, rpc.BadSignal, "BAD_SIGNAL: name"},
		{rpc.NewFault(rpc.NotInstalled, "x"), rpc.NotInstalled, "NOT_INSTALLED: x"},
		{context.Canceled, rpc.Failed, "FAILED: do g:p: context canceled"},
		{errors.New("what"), rpc.Failed, "FAILED: do g:p: what"},
	} {
		got := rpc.AsFault(From(WithSubject("name", wrap(c.err))))
		if *got != (rpc.Fault{Code: c.code, Text: c.text}) {
			t.Errorf("%v: got %v, want %d %s", c.err, got, c.code, c.text)
		}
	}
	if err := WithSubject("name", nil); err != nil {
		t.Errorf("nothing about a name is %v", err)
	}
	if err := From(nil); err != nil {
		t.Errorf("the fault of nothing is %v", err)
	}
	if text := WithSubject("name", errors.New("what")).Error(); text != "name: what" {
		t.Errorf("got %s", text)
	}
}

// Each reason for which the cluster rejects a request maps to a distinct fault code.
func TestRequestFaults(t *testing.T) {
	seen := map[int]cluster.Reason{}
	for reason := cluster.BadState; reason <= cluster.BadParameters; reason++ {
		got := rpc.AsFault(From(fmt.Errorf("ask: %w", &cluster.RequestError{Reason: reason, Text: "why"})))
		if got.Text != rpc.FaultName(got.Code)+": why" {
			t.Errorf("reason %d: %v", reason, got)
		}
		if other, ok := seen[got.Code]; ok || got.Code == 0 {
			t.Errorf("reasons %d and %d: %v", other, reason, got)
		}
		seen[got.Code] = reason
	}
}
