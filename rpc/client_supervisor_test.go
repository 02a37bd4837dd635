package rpc

import (
	"context"
	"errors"
	"reflect"
	"testing"
)

// The server's results are Maps, so that the tests check the struct tags against Supervisor's member names.
var (
	wireInfo = Map{
		{"name", "web"}, {"group", "shop"}, {"start", 100}, {"stop", 90}, {"now", 165}, {"state", 20},
		{"statename", "RUNNING"}, {"spawnerr", "no such file"}, {"exitstatus", 3}, {"logfile", "/log/out"},
		{"stdout_logfile", "/log/out"}, {"stderr_logfile", "/log/err"}, {"pid", 4711}, {"description", "pid 4711"},
	}
	wireSuccess = Map{{"name", "web"}, {"group", "shop"}, {"status", 80}, {"description", "OK"}}
	wireFailure = Map{{"name", "db"}, {"group", "shop"}, {"status", 50}, {"description", "SPAWN_ERROR: shop:db"}}
)

// clientOfMethod serves one method over HTTP and returns a client for it. The method checks that it receives
// wantArgs, and returns result, which may be a *Fault.
func clientOfMethod(t *testing.T, name string, wantArgs Args, result any) *Client {
	t.Helper()
	method := Method{Name: name, Fn: func(_ context.Context, args Args) (any, error) {
		if !reflect.DeepEqual(args, wantArgs) {
			t.Errorf("%s: got the arguments %#v, want %#v", name, args, wantArgs)
		}
		if fault, ok := result.(*Fault); ok {
			return nil, fault
		}
		return result, nil
	}}
	for range wantArgs {
		method.Params = append(method.Params, Param{Kind: Any})
	}
	address, _ := serve(t, &Handler{Table: mustTable(t, method)})
	return mustClient(t, ClientConfig{URL: "http://" + address})
}

func TestTypedCalls(t *testing.T) {
	ctx := t.Context()
	info := ProcessInfo{
		Name: "web", Group: "shop", Start: 100, Stop: 90, Now: 165, State: 20, StateName: "RUNNING",
		SpawnErr: "no such file", ExitStatus: 3, StdoutLogFile: "/log/out", StderrLogFile: "/log/err", PID: 4711,
		Description: "pid 4711",
	}
	wireResults := []any{wireSuccess, wireFailure}
	results := []ProcessResult{
		{Name: "web", Group: "shop", Status: Success, Description: "OK"},
		{Name: "db", Group: "shop", Status: SpawnError, Description: "SPAWN_ERROR: shop:db"},
	}
	const largeOffset = int64(3) << 30
	for _, tt := range []struct {
		method     string
		args       Args
		sent, want any
		call       func(c *Client) (any, error)
	}{
		{
			method: "getState", args: Args{},
			sent: Map{{"statecode", 1}, {"statename", "RUNNING"}}, want: DaemonState{Code: 1, Name: "RUNNING"},
			call: func(c *Client) (any, error) { return c.GetState(ctx) },
		},
		{
			method: "getProcessInfo", args: Args{"shop:web"}, sent: wireInfo, want: info,
			call: func(c *Client) (any, error) { return c.GetProcessInfo(ctx, "shop:web") },
		},
		{
			method: "getAllProcessInfo", args: Args{}, sent: []any{wireInfo}, want: []ProcessInfo{info},
			call: func(c *Client) (any, error) { return c.GetAllProcessInfo(ctx) },
		},
		{
			method: "startProcess", args: Args{"shop:web", true}, sent: true,
			call: func(c *Client) (any, error) { return nil, c.StartProcess(ctx, "shop:web", true) },
		},
		{
			method: "startProcessGroup", args: Args{"shop", false}, sent: wireResults, want: results,
			call: func(c *Client) (any, error) { return c.StartProcessGroup(ctx, "shop", false) },
		},
		{
			method: "startAllProcesses", args: Args{true}, sent: wireResults, want: results,
			call: func(c *Client) (any, error) { return c.StartAllProcesses(ctx, true) },
		},
		{
			method: "stopProcess", args: Args{"shop:web", false}, sent: true,
			call: func(c *Client) (any, error) { return nil, c.StopProcess(ctx, "shop:web", false) },
		},
		{
			method: "stopProcessGroup", args: Args{"shop", true}, sent: wireResults, want: results,
			call: func(c *Client) (any, error) { return c.StopProcessGroup(ctx, "shop", true) },
		},
		{
			method: "stopAllProcesses", args: Args{false}, sent: []any{}, want: []ProcessResult{},
			call: func(c *Client) (any, error) { return c.StopAllProcesses(ctx, false) },
		},
		{
			method: "readLog", args: Args{-100, 0}, sent: "a <line>\n", want: "a <line>\n",
			call: func(c *Client) (any, error) { return c.ReadLog(ctx, -100, 0) },
		},
		{
			method: "readProcessStdoutLog", args: Args{"web", Integer(largeOffset), 4}, sent: "out\n", want: "out\n",
			call: func(c *Client) (any, error) { return c.ReadProcessStdoutLog(ctx, "web", largeOffset, 4) },
		},
		{
			method: "readProcessStderrLog", args: Args{"web", 1, 2}, sent: "", want: "",
			call: func(c *Client) (any, error) { return c.ReadProcessStderrLog(ctx, "web", 1, 2) },
		},
	} {
		t.Run(tt.method, func(t *testing.T) {
			name := "supervisor." + tt.method
			got, err := tt.call(clientOfMethod(t, name, tt.args, tt.sent))
			if err != nil || !reflect.DeepEqual(got, tt.want) {
				t.Errorf("got %#v, %v; want %#v", got, err, tt.want)
			}
			_, err = tt.call(clientOfMethod(t, name, tt.args, NewFault(ShutdownState)))
			if fault, ok := errors.AsType[*Fault](err); !ok || fault.Code != ShutdownState {
				t.Errorf("got the error %v, want a SHUTDOWN_STATE fault", err)
			}
		})
	}
}

// For "group:*", the server reports failures in a list of results instead of a fault.
func TestStartProcessReportsFailuresOfAGroup(t *testing.T) {
	start := func(results ...any) error {
		c := clientOfMethod(t, "supervisor.startProcess", Args{"shop:*", true}, results)
		return c.StartProcess(t.Context(), "shop:*", true)
	}
	if err := start(wireSuccess); err != nil {
		t.Errorf("all processes started: got %v", err)
	}
	err := start(wireSuccess, wireFailure)
	if fault, ok := errors.AsType[*Fault](err); !ok || fault.Code != SpawnError {
		t.Errorf("one process failed: got %v, want a SPAWN_ERROR fault", err)
	}
	if err := start("not a result"); err == nil {
		t.Error("malformed result: got no error")
	}
}
