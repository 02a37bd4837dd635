package ctl

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// tailBytes is the number of bytes that tail prints by default.
const tailBytes = 1600

const followBanner = "==> Press Ctrl-C to exit <=="

// validateTail checks the arguments of tail, with the same messages as Supervisor.
func validateTail(in *invocation) *usageError {
	switch words := in.countWords(); {
	case words == 0:
		return originalError(exitGeneric, "Error: too few arguments").withHelp()
	case words > 3:
		return originalError(exitGeneric, "Error: too many arguments").withHelp()
	case len(in.names) == 0:
		return originalError(exitGeneric, "Error: tail requires process name")
	}
	if channel := tailChannel(in); channel != "stdout" && channel != "stderr" {
		return originalError(exitGeneric, "Error: bad channel %s", ini.Repr(channel))
	}
	return validateModifier(in)
}

// validateMaintail checks the arguments of maintail, with the same messages as Supervisor.
func validateMaintail(in *invocation) *usageError {
	switch {
	case in.countWords() > 1:
		return originalError(exitGeneric, "Error: too many arguments").withHelp()
	case len(in.names) == 1:
		return originalError(exitGeneric, "Error: bad argument %s", in.names[0])
	}
	return validateModifier(in)
}

func validateModifier(in *invocation) *usageError {
	switch size, err := tailSize(in.modifier); {
	case err != nil:
		return originalError(exitGeneric, "Error: bad argument %s", in.modifier)
	case size < 0:
		return in.usageErrorf("option %s not recognized", in.modifier)
	case in.modifier == "-f" && in.text("output") != "" && in.text("nodes") == "":
		return in.usageErrorf("-f cannot print JSON; leave out -o, or use logs -f -o json for a program")
	}
	return nil
}

// tailSize returns the number of bytes that a modifier asks for.
func tailSize(modifier string) (int, error) {
	if modifier == "" || modifier == "-f" {
		return tailBytes, nil
	}
	return ini.Int(modifier[1:])
}

// tailChannel returns the stream that the arguments of tail name.
func tailChannel(in *invocation) string {
	if len(in.names) < 2 {
		return "stdout"
	}
	return strings.ToLower(in.names[len(in.names)-1])
}

func tail(ctx context.Context, c *control, in *invocation) error {
	channel := tailChannel(in)
	name, err := c.resolveSingleName(ctx, in.names[0])
	if err != nil || name == "" {
		return err
	}
	if c.replicas.Has(name) || c.isNamedApplication(name) {
		return c.tailReplicas(ctx, in.modifier, name, channel)
	}
	l, _ := c.locations.Find(name)
	if nodes := l.LogNodes(); c.node == "" && len(nodes) > 0 && !slices.Contains(nodes, l.Node) {
		c.advisef("the log of %s is on %s", name, nodes[0])
		if in.modifier == "-f" {
			return c.followOnNodes(ctx, "", name, channel, "no-prefix")
		}
		c.node = nodes[0]
		defer func() { c.node = "" }()
	}
	c.emptyLogs = 0
	defer c.adviseOnEmptyLog(name, channel)
	return c.tailProcess(ctx, in.modifier, name, channel)
}

// tailProcess prints the end of the log of a process on the node that c addresses.
func (c *control) tailProcess(ctx context.Context, modifier, name, channel string) error {
	method := "supervisor.readProcessStdoutLog"
	if channel == "stderr" {
		method = "supervisor.readProcessStderrLog"
	}
	return c.tailLog(ctx, modifier, "/logtail/"+name+"/"+channel, name, channel, method, name)
}

func maintail(ctx context.Context, c *control, in *invocation) error {
	return c.tailLog(ctx, in.modifier, "/mainlogtail", "supervisord", "", "supervisor.readLog")
}

// tailLog prints the end of a log. With the modifier "-f", it streams the log from the URL path. With "-N", it
// reads the last N bytes by calling method. channel is "stdout" or "stderr" for a process, and empty for the
// daemon's log.
func (c *control) tailLog(ctx context.Context, modifier, path, owner, channel, method string, args ...any) error {
	if modifier == "-f" {
		return c.tailFollow(ctx, path)
	}
	size, err := tailSize(modifier)
	if err != nil {
		return err
	}
	text, err := c.readLog(ctx, method, append(args, -size, 0))
	switch {
	case isFault(err, rpc.NoFile):
		c.failWithHint(exitGeneric, owner+": ERROR (no log file)", owner, c.syslogHint(ctx, owner, channel))
	case isFault(err, rpc.Failed):
		c.failWithHint(exitGeneric, owner+": ERROR (unknown error reading log)", owner,
			faultHint(rpc.AsFault(err).Text))
	case isFault(err, rpc.BadName):
		c.failUnknownName(exitGeneric, "%s: ERROR (no such process name)", owner)
	case err != nil:
		return err
	case c.printsJSON:
		return c.printJSON(text)
	default:
		if text == "" {
			c.emptyLogs++
		}
		c.printf("%s", console.FormatTail(text, c.console.IsFullTerminal()))
	}
	return nil
}

// readLog calls a method that returns a part of a log. If XML has garbled the text, readLog asks again for JSON.
func (c *control) readLog(ctx context.Context, method string, args []any) (string, error) {
	var text, exact string
	if err := c.call(ctx, method, &text, args...); err != nil || !isGarbled(text) {
		return text, err
	}
	if err := c.withJSON().call(ctx, method, &exact, args...); err != nil { // Supervisor has no JSON.
		return text, ctx.Err()
	}
	return exact, nil
}

// syslogHint returns the hint for a stream of a process that goes only to syslog, or "". channel may be empty.
func (c *control) syslogHint(ctx context.Context, name, channel string) string {
	if channel == "" {
		return ""
	}
	configured, _ := c.callRecords(ctx, "supervisor.getAllConfigInfo") // An error only means that there is no hint.
	for _, info := range matchProcesses(configured, name) {
		if info.boolean(channel+"_syslog") && info.text(channel+"_logfile") == "none" {
			return "its " + channel + " goes to syslog; look there, or name a file in " + channel + "_logfile"
		}
	}
	return ""
}

// tailFollow copies a log as it grows until Ctrl-C, or until the server ends it.
func (c *control) tailFollow(ctx context.Context, path string) error {
	c.printf("%s", followBanner)
	isForeign := c.followLog(ctx, path)
	if isForeign {
		c.exitStatus = exitGeneric
	}
	if ctx.Err() != nil {
		c.printf("")
	}
	return nil
}
