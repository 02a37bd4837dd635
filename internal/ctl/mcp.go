package ctl

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/mcp"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// toolSpec describes a command as a tool of the MCP server. With the zero value, AI assistants cannot call the
// command.
type toolSpec struct {
	isReadOnly, isAction bool
	// positional lists the names of the tool arguments that become the command's positional arguments, in
	// order.
	positional string
}

// describeArgument returns the description of a tool argument for the tool's JSON schema.
func describeArgument(name string) string {
	switch name {
	case "name":
		return "a process as status shows it, or an app"
	case "names":
		return "processes as status shows them, apps, group:*, or patterns such as web*"
	case "applications":
		return "names of applications; the default is all that have replicas"
	case "signal":
		return "such as HUP or USR1"
	case "nodes":
		return "nicks of cluster nodes, separated by commas, or all; the default is the node of this server"
	case "n":
		return "how many of the newest entries to return; for crash, 1 is the newest crash and 2 the one before"
	case "since", "until":
		return "a time such as 2h (ago), 10:32 or 2026-01-31T10:32"
	case "by":
		return "only what this user did"
	case "grep":
		return "only lines that match this regular expression (RE2)"
	case "stdout", "stderr":
		return "only this stream"
	case "force":
		return withoutSpareFlag.description
	case "soak":
		return restartSoakFlag.description + ", in seconds"
	case "rolling":
		return "handle one process at a time, and stop at the first failure"
	}
	return ""
}

// serveMCP offers commands to an AI assistant through the Model Context Protocol, until the standard input
// ends.
func serveMCP(ctx context.Context, c *control, in *invocation) error {
	if c.interactive {
		c.failOnStderr(exitInvalidArgs, "mcp: an assistant starts this command, outside the shell")
		return nil
	}
	// A client that leaves sends SIGTERM, hangs up, or closes the output. None of these may cut an action short.
	serving, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)

	probeCtx, cancel := transit.WithTimeout(ctx, 2*time.Second)
	err := c.forAssistant(io.Discard).call(probeCtx, "supvisors.get_api_version", nil)
	// An unreachable daemon may still belong to a cluster, so only UnknownMethod hides the Supvisors commands.
	isStandalone := isFault(err, rpc.UnknownMethod)
	cancel()
	isOffered := func(cmd *command) bool {
		isAllowedAction := cmd.tool.isAction && in.isSet("allow-actions")
		return cmd.tool.isReadOnly || isAllowedAction
	}
	var tools []mcp.Tool
	for _, name := range c.commands.names(isOffered) {
		cmd := c.commands.find(name)
		if cmd.family == familySupvisors && isStandalone {
			continue
		}
		tool := cmd.asTool()
		tool.Call = func(ctx context.Context, args map[string]any) (string, bool) { return c.callTool(ctx, cmd, args) }
		tools = append(tools, tool)
	}
	if err := mcp.Serve(serving, c.console.Input(), c.out, tools); err != nil {
		c.failOnStderr(exitGeneric, "mcp: %s", err)
	}
	return ctx.Err()
}

// asTool returns the command as an MCP tool, without the Call function. The arguments of the tool are the
// command's positional arguments and the flags that are sent to the daemon.
func (cmd *command) asTool() mcp.Tool {
	properties := map[string]map[string]any{}
	required := []string{}
	add := func(name string, kind rpc.Kind) {
		property := map[string]any{"type": "string", "description": describeArgument(name)}
		switch {
		case name == "names", name == "applications":
			property["type"] = "array"
			property["items"] = map[string]any{"type": "string", "minLength": 1}
			if cmd.completes == argGroup {
				// Without names, update applies everything. An empty list must not mean the same.
				property["description"] = "names of groups; the default is all groups"
				property["minItems"] = 1
			}
		case name == "n":
			property["type"] = "integer"
			property["minimum"] = 1
			property["maximum"] = maxToolLines
		case kind == rpc.Boolean:
			property["type"] = "boolean"
		}
		properties[name] = property
	}
	for i, word := range strings.Fields(cmd.tool.positional) {
		add(word, rpc.String)
		if i < cmd.minArgs {
			required = append(required, word)
		}
	}
	for _, f := range cmd.flags {
		if !f.isLocal && f.long != "follow" {
			add(f.long, f.kind)
		}
	}
	return mcp.Tool{
		Name:        cmd.name,
		Description: strings.NewReplacer(", search or follow", " or search", "--", "").Replace(cmd.summary),
		InputSchema: map[string]any{
			"type":                 "object",
			"properties":           properties,
			"required":             required,
			"additionalProperties": false,
		},
		IsReadOnly: cmd.tool.isReadOnly,
		IsAction:   cmd.tool.isAction,
	}
}

// maxToolLines limits the number of log lines or records that one MCP tool call fetches.
const maxToolLines = 10000

// forAssistant returns a new control for one MCP tool call, so that several calls can run concurrently.
func (c *control) forAssistant(out io.Writer) *control {
	return &control{
		options:   c.options,
		console:   &console.Console{},
		out:       out,
		errOut:    out,
		commands:  c.commands,
		transport: c.transport,
		isMCPCall: true,
	}
}

// callTool runs a command with the validated arguments of an MCP tool call. It does not parse the values, so a
// value can never be taken for a flag.
func (c *control) callTool(ctx context.Context, cmd *command, arguments map[string]any) (text string, failed bool) {
	in := &invocation{command: cmd, flagValues: map[string]any{"time": true}}
	for word := range strings.FieldsSeq(cmd.tool.positional) {
		if list, ok := arguments[word].([]any); ok {
			for _, name := range list {
				in.names = append(in.names, fmt.Sprint(name))
			}
		} else if value, given := arguments[word]; given {
			in.names = append(in.names, fmt.Sprint(value))
		}
	}
	for _, f := range cmd.flags {
		value, given := arguments[f.long]
		if number, ok := value.(float64); ok {
			value = int(number)
		}
		if given {
			in.set(&f, value)
		}
	}
	if err := in.resolveTimes(); err != nil {
		return console.Sanitize(err.Error()), true
	}
	var out bytes.Buffer
	toolControl := c.forAssistant(&out)
	err := toolControl.dispatch(ctx, in)
	c.transport.CloseIdleConnections()
	switch {
	case isUnauthorized(err):
		toolControl.fail(exitGeneric,
			"The daemon refuses the login. Ask the user for a valid token in the configuration of this server.")
	case isFault(err, rpc.Forbidden):
		toolControl.reportError(cmd, err)
	case err != nil:
		// For a command of Supervisor, reportError would add the name of a Python class.
		toolControl.fail(exitGeneric, "error: %s", plainError(err))
	}
	if toolControl.failed && toolControl.isUnreachable {
		toolControl.printf("The daemon does not respond. Ask the user to start it, " +
			"or to check the address in the configuration of this server.")
	} else if toolControl.sawUnknownName {
		toolControl.printf("Without arguments, status lists the names that this login can use.")
	}
	isChronological := slices.Contains(cmd.flags, sinceFlag)
	failed = toolControl.failed || cmd.tool.isAction && toolControl.exitStatus != exitSuccess
	return mcp.FormatResult(out.String(), isChronological), failed
}

// plainError returns the text of an error without Python's exception format.
func plainError(err error) string {
	if fault, ok := asFault(err); ok {
		return fault.Text
	}
	return err.Error()
}
