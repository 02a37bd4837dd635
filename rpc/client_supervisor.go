package rpc

import (
	"context"
	"errors"
	"fmt"
)

// DaemonState is the state of the daemon itself, as supervisor.getState returns it.
type DaemonState struct {
	// Code is 2 for FATAL, 1 for RUNNING, 0 for RESTARTING and -1 for SHUTDOWN.
	Code int `xmlrpc:"statecode"`
	// Name is the name of the state, such as "RUNNING".
	Name string `xmlrpc:"statename"`
}

// ProcessInfo describes one process, as supervisor.getProcessInfo returns it.
type ProcessInfo struct {
	Name  string `xmlrpc:"name"`
	Group string `xmlrpc:"group"`

	// Start and Stop are the Unix times in seconds at which the process last started and stopped, or 0 for never.
	Start int64 `xmlrpc:"start"`
	Stop  int64 `xmlrpc:"stop"`
	// Now is the daemon's current Unix time in seconds. Now minus Start is the uptime of a running process.
	Now int64 `xmlrpc:"now"`

	// State is the code of the process state, and StateName is its name: 0 STOPPED, 10 STARTING, 20 RUNNING,
	// 30 BACKOFF, 40 STOPPING, 100 EXITED, 200 FATAL or 1000 UNKNOWN.
	State     int    `xmlrpc:"state"`
	StateName string `xmlrpc:"statename"`

	// SpawnErr explains why the process failed to start. It is empty if there was no such error.
	SpawnErr string `xmlrpc:"spawnerr"`
	// ExitStatus is the exit status of the last run, or 0 if the process has not exited.
	ExitStatus int `xmlrpc:"exitstatus"`

	// StdoutLogFile and StderrLogFile are the paths of the logs on the daemon's host. A path is empty if the
	// process has no such log.
	StdoutLogFile string `xmlrpc:"stdout_logfile"`
	StderrLogFile string `xmlrpc:"stderr_logfile"`

	// PID is the process ID, or 0 if the process is not running.
	PID int `xmlrpc:"pid"`
	// Description is the text that supervisorctl status shows, such as "pid 4711, uptime 0:01:05".
	Description string `xmlrpc:"description"`
}

// A ProcessResult is the outcome for one process of a call that acts on several processes. Such a call succeeds even
// if it fails for some of the processes, so check each result with [ProcessResult.Err].
type ProcessResult struct {
	Name  string `xmlrpc:"name"`
	Group string `xmlrpc:"group"`
	// Status is [Success] or a fault code.
	Status int `xmlrpc:"status"`
	// Description is "OK" or the text of the fault.
	Description string `xmlrpc:"description"`
}

// Err returns nil if the call succeeded for the process, and a [*Fault] otherwise.
func (r ProcessResult) Err() error {
	if r.Status == Success {
		return nil
	}
	return &Fault{Code: r.Status, Text: r.Description}
}

// GetState returns the state of the daemon.
func (c *Client) GetState(ctx context.Context) (DaemonState, error) {
	return callTyped[DaemonState](ctx, c, "supervisor.getState")
}

// GetProcessInfo returns information about one process. The name has the form "group:process", or just "process" if
// the group has the same name. An unknown name results in a [BadName] fault.
func (c *Client) GetProcessInfo(ctx context.Context, name string) (ProcessInfo, error) {
	return callTyped[ProcessInfo](ctx, c, "supervisor.getProcessInfo", name)
}

// GetAllProcessInfo returns information about all processes of the daemon.
func (c *Client) GetAllProcessInfo(ctx context.Context) ([]ProcessInfo, error) {
	return callTyped[[]ProcessInfo](ctx, c, "supervisor.getAllProcessInfo")
}

// StartProcess starts the named process. If wait is true, it returns once the process is running or has failed to
// start. A process that is already running results in an [AlreadyStarted] fault.
//
// The name "group:*" starts a whole group. The error then joins the faults of all processes that failed.
func (c *Client) StartProcess(ctx context.Context, name string, wait bool) error {
	return c.controlProcess(ctx, "supervisor.startProcess", name, wait)
}

// StartProcessGroup starts the processes of a group that are not running, and returns a result for each of them. If
// wait is true, it returns once each process is running or has failed to start.
func (c *Client) StartProcessGroup(ctx context.Context, group string, wait bool) ([]ProcessResult, error) {
	return callTyped[[]ProcessResult](ctx, c, "supervisor.startProcessGroup", group, wait)
}

// StartAllProcesses is like [Client.StartProcessGroup] for all processes of the daemon.
func (c *Client) StartAllProcesses(ctx context.Context, wait bool) ([]ProcessResult, error) {
	return callTyped[[]ProcessResult](ctx, c, "supervisor.startAllProcesses", wait)
}

// StopProcess stops the named process. If wait is true, it returns once the process has exited. A process that is
// not running results in a [NotRunning] fault.
//
// The name "group:*" stops a whole group. The error then joins the faults of all processes that failed.
func (c *Client) StopProcess(ctx context.Context, name string, wait bool) error {
	return c.controlProcess(ctx, "supervisor.stopProcess", name, wait)
}

// StopProcessGroup stops the running processes of a group, and returns a result for each of them. If wait is true,
// it returns once the processes have exited.
func (c *Client) StopProcessGroup(ctx context.Context, group string, wait bool) ([]ProcessResult, error) {
	return callTyped[[]ProcessResult](ctx, c, "supervisor.stopProcessGroup", group, wait)
}

// StopAllProcesses is like [Client.StopProcessGroup] for all processes of the daemon.
func (c *Client) StopAllProcesses(ctx context.Context, wait bool) ([]ProcessResult, error) {
	return callTyped[[]ProcessResult](ctx, c, "supervisor.stopAllProcesses", wait)
}

// ReadLog returns length bytes of the daemon's own log, starting at offset. A length of 0 reads to the end of the
// log. A negative offset reads the last -offset bytes, and requires a length of 0.
//
// This module's daemon reads at most 64 MiB in one call. It replaces the characters that XML forbids, so the length
// of the result may differ from the number of bytes that were read.
func (c *Client) ReadLog(ctx context.Context, offset, length int64) (string, error) {
	return callTyped[string](ctx, c, "supervisor.readLog", offset, length)
}

// ReadProcessStdoutLog is like [Client.ReadLog] for the standard output of the named process.
func (c *Client) ReadProcessStdoutLog(ctx context.Context, name string, offset, length int64) (string, error) {
	return callTyped[string](ctx, c, "supervisor.readProcessStdoutLog", name, offset, length)
}

// ReadProcessStderrLog is like [Client.ReadLog] for the standard error of the named process.
func (c *Client) ReadProcessStderrLog(ctx context.Context, name string, offset, length int64) (string, error) {
	return callTyped[string](ctx, c, "supervisor.readProcessStderrLog", name, offset, length)
}

// callTyped calls a method and decodes its result as a T. It returns the zero value with an error.
func callTyped[T any](ctx context.Context, c *Client, method string, args ...any) (T, error) {
	var result T
	if err := c.Call(ctx, method, &result, args...); err != nil {
		var zero T
		return zero, err
	}
	return result, nil
}

// controlProcess calls startProcess or stopProcess. These methods return true for a single process, but a list of
// results for "group:*". The failures in such a list must not be mistaken for success.
func (c *Client) controlProcess(ctx context.Context, method, name string, wait bool) error {
	value, err := callTyped[any](ctx, c, method, name, wait)
	if err != nil {
		return err
	}
	if _, isList := value.([]any); !isList {
		return nil
	}
	var results []ProcessResult
	if err := Assign(&results, value); err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	var errs []error
	for _, result := range results {
		if err := result.Err(); err != nil {
			errs = append(errs, fmt.Errorf("call %s: %s:%s: %w", method, result.Group, result.Name, err))
		}
	}
	return errors.Join(errs...)
}
