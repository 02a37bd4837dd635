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
	"github.com/supvisors/supvisors/rpc"
)

// tool says how an assistant may call a command. The zero value does not let it.
type tool struct {
	looks, acts bool
	words       string // the arguments that stand for the words behind the command, in their order
}

// aboutArgument explains the words and flags of the tools.
func aboutArgument(name string) string {
	switch name {
	case "name":
		return "a process, as status shows it"
	case "names":
		return "processes as status shows them, group:*, or patterns such as web*"
	case "signal":
		return "such as HUP or USR1"
	case "nodes":
		return "nicks of cluster nodes with commas between them, or all; the default is the node of this server"
	case "n":
		return "how many of the newest entries; for crash, 1 is the newest crash and 2 the one before"
	case "since", "until":
		return "a time such as 2h (ago), 10:32 or 2026-01-31T10:32"
	case "by":
		return "only what this user did"
	case "grep":
		return "only lines that match this regular expression (RE2)"
	case "stdout", "stderr":
		return "only this stream"
	case "rolling":
		return "one process after the other, and no further than the first that fails"
	}
	return ""
}

// serveMCP offers the commands that have a tool by the Model Context Protocol, until its input ends.
func serveMCP(ctx context.Context, c *control, in *invocation) error {
	if c.interactive {
		c.refuse(exitInvalidArgs, "mcp: an assistant starts this command, outside the shell")
		return nil
	}
	// A client that leaves sends SIGTERM, hangs up, or closes the output. None of these may cut an action short.
	serving, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)

	asking, cancel := context.WithTimeout(ctx, 2*time.Second)
	alone := isFault(c.forAssistant(io.Discard).call(asking, "supvisors.get_api_version", nil), rpc.UnknownMethod) // a daemon that is down may be in a cluster
	cancel()
	isOffered := func(cmd *command) bool { return cmd.tool.looks || cmd.tool.acts && in.is("allow-actions") }
	var tools []mcp.Tool
	for _, name := range c.commands.names(isOffered) {
		cmd := c.commands.find(name)
		if cmd.family == supvisors && alone {
			continue
		}
		tool := cmd.asTool()
		tool.Call = func(ctx context.Context, args map[string]any) (string, bool) { return c.callTool(ctx, cmd, args) }
		tools = append(tools, tool)
	}
	if err := mcp.Serve(serving, c.console.Input(), c.out, tools); err != nil {
		c.refuse(exitGeneric, "mcp: %s", err)
	}
	return ctx.Err()
}

// asTool describes a command. Its arguments are its words, and the flags that go to the daemon.
func (cmd *command) asTool() mcp.Tool {
	properties := map[string]map[string]any{}
	required := []string{}
	add := func(name string, kind rpc.Kind) {
		property := map[string]any{"type": "string", "description": aboutArgument(name)}
		switch {
		case name == "names":
			property["type"], property["items"] = "array", map[string]any{"type": "string", "minLength": 1}
			if cmd.arguments == argGroup {
				// Without names, update applies everything. An empty list must not mean the same.
				property["description"], property["minItems"] = "names of groups; the default is all groups", 1
			}
		case name == "n":
			property["type"], property["minimum"], property["maximum"] = "integer", 1, mostLines
		case kind == rpc.Boolean:
			property["type"] = "boolean"
		}
		properties[name] = property
	}
	for i, word := range strings.Fields(cmd.tool.words) {
		add(word, rpc.String)
		if i < cmd.least {
			required = append(required, word)
		}
	}
	for _, f := range cmd.flags {
		if !f.mine && f.long != "follow" {
			add(f.long, f.kind)
		}
	}
	return mcp.Tool{
		Name:        cmd.name,
		Description: strings.NewReplacer(", search or follow", " or search", "--", "").Replace(cmd.does),
		InputSchema: map[string]any{
			"type":                 "object",
			"properties":           properties,
			"required":             required,
			"additionalProperties": false,
		},
		IsReadOnly: cmd.tool.looks,
		IsAction:   cmd.tool.acts,
	}
}

// mostLines bounds the lines of logs that a tool fetches.
const mostLines = 10000

// forAssistant returns a control for one call of a tool. Calls may run side by side.
func (c *control) forAssistant(out io.Writer) *control {
	return &control{
		options:   c.options,
		console:   &console.Console{},
		out:       out,
		errOut:    out,
		commands:  c.commands,
		assistant: true,
	}
}

// callTool runs a command with arguments that fit its schema. No argument is parsed, so none can become a flag.
func (c *control) callTool(ctx context.Context, cmd *command, arguments map[string]any) (text string, failed bool) {
	in := &invocation{command: cmd, given: map[string]any{"time": true}}
	for word := range strings.FieldsSeq(cmd.tool.words) {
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
	if err := in.localTimes(); err != nil {
		return console.Sanitize(err.Error()), true
	}
	var out bytes.Buffer
	one := c.forAssistant(&out)
	err := one.dispatch(ctx, in)
	if one.client != nil {
		one.client.Close()
	}
	switch {
	case isUnauthorized(err):
		one.fail(exitGeneric,
			"The daemon refuses the login. Ask the user for a valid token in the configuration of this server.")
	case isFault(err, rpc.Forbidden):
		one.tellError(err)
	case err != nil: // tellError would add the name of a Python class, which only Supervisor's scripts expect.
		one.fail(exitGeneric, "error: %s", plainError(err))
	}
	if one.failed && one.unreached {
		one.printf("The daemon does not answer. Ask the user to start it, or to check the address in the configuration of this server.")
	} else if one.unknownName {
		one.printf("Without arguments, status lists the names that this login can use.")
	}
	return mcp.FormatResult(out.String(), slices.Contains(cmd.flags, sinceFlag)),
		one.failed || cmd.tool.acts && one.exit != exitSuccess
}

// plainError returns the text of an error for an assistant.
func plainError(err error) string {
	if fault, ok := asFault(err); ok {
		return fault.Text
	}
	return err.Error()
}
