package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// The exit statuses, after the LSB convention for init scripts.
const (
	exitSuccess       = 0
	exitGeneric       = 1
	exitInvalidArgs   = 2
	exitUnimplemented = 3
	exitPrivileges    = 4
	exitNotInstalled  = 5
	exitNotRunning    = 7

	exitStatusNotRunning = 3 // of "status" alone
	exitStatusUnknown    = 4 // of "status" alone

	exitInterrupted = 130 // Ctrl-C during a command
)

// errQuit ends the shell.
var errQuit = errors.New("quit")

// control runs commands against one server. One goroutine uses it.
type control struct {
	options
	out, errOut io.Writer
	console     *console.Console
	commands    commandTable
	client      *rpc.Client // nil until the first call
	node        string      // that is asked through the server; "" is the server
	exit        int         // exit status so far
	data        bool        // a program reads the output: only what was asked for is written there
	assistant   bool        // a tool of mcp runs the command
	failed      bool        // an error was told; an exit status may also tell of a finding
	unknownName bool        // an error was about a name that the daemon does not know
	unreached   bool        // the daemon did not answer the check
	isOneOfMany bool        // the command also runs on other nodes than node
	wantsJSON   bool        // every call asks for JSON; see withJSON
	locations   locations   // of the managed processes when the command began; nil unless its row has locates

	// unnamedJobs has the jobs, by their short names, of which the command only resumes the schedule.
	unnamedJobs map[string]bool

	known     []record // processes for completion, asked once between two commands
	supvisors *bool    // whether the server has the supvisors namespace; nil when not asked yet
}

func newControl(o options, in *console.Console, out, errOut io.Writer) *control {
	if errOut == nil {
		errOut = io.Discard
	}
	return &control{options: o, console: in, out: out, errOut: errOut, commands: commands}
}

// printf writes one line.
func (c *control) printf(format string, args ...any) { fmt.Fprintf(c.out, format+"\n", args...) }

// complainf writes one line that is no answer.
func (c *control) complainf(format string, args ...any) {
	if c.data {
		fmt.Fprintf(c.errOut, format+"\n", args...)
		return
	}
	c.printf(format, args...)
}

// fail writes one line and sets the exit status.
func (c *control) fail(status int, format string, args ...any) {
	c.exit = status
	c.failed = true
	c.complainf(format, args...)
}

// failUnknownName is fail for a name that the daemon does not know.
func (c *control) failUnknownName(status int, format string, args ...any) {
	c.unknownName = true
	c.fail(status, format, args...)
}

// refuse writes one line on standard error and sets the exit status: so do the commands that neither Supervisor nor Supvisors have.
func (c *control) refuse(status int, format string, args ...any) {
	c.exit = status
	c.failed = true
	fmt.Fprintln(c.errOut, console.Sanitize(fmt.Sprintf(format, args...)))
}

// usage tells a wrong use of a command of Supervisor or Supvisors, then its help.
func (c *control) usage(status int, cmd *command, format string, args ...any) error {
	c.fail(status, format, args...)
	c.complainf("%s", helpOf(cmd.name))
	return nil
}

// do runs one line and tells the user what goes wrong. It returns an error only when no further line shall be run: errQuit, or
// context.Canceled after Ctrl-C.
func (c *control) do(ctx context.Context, line string) error {
	name, args, whole := parseLine(line)
	if whole == "" {
		return nil
	}
	cmd := c.commands.find(name)
	first, rest, _ := strings.Cut(whole, " ")
	if dashed := c.commands.find(first); dashed != nil { // Python ends a name at a dash; ours may have one
		cmd, args = dashed, strings.Fields(rest)
	}
	if cmd == nil {
		c.fail(exitGeneric, "*** Unknown syntax: %s", whole)
		c.suggest(first)
		return nil
	}
	c.known = nil
	c.data = false
	if cmd.family == ours {
		var err error
		args, err = process.SplitCommand(whole[len(cmd.name):])
		if err != nil {
			c.fail(exitInvalidArgs, "%s: %s", cmd.name, err)
			return nil
		}
	}
	err := c.run(ctx, cmd, args)
	for isUnauthorized(err) {
		c.complainf("Server requires authentication")
		if !c.interactive {
			break
		}
		if err = c.login(ctx); err == nil {
			err = c.run(ctx, cmd, args)
		}
	}
	if err == nil || errors.Is(err, errQuit) || errors.Is(err, context.Canceled) {
		return err
	}
	c.tellError(err)
	return nil
}

// tellError tells what a command has returned.
func (c *control) tellError(err error) {
	if isFault(err, rpc.Forbidden) {
		c.fail(exitGeneric, "ERROR: %s", console.Sanitize(reason(err)))
		return
	}
	if text := c.endpoint().ExplainError(err); text != "" {
		c.fail(exitGeneric, "error: %s", console.Sanitize(text))
		return
	}
	hint := ""
	if errors.Is(err, syscall.EACCES) && c.isOnSocket() {
		hint = "use sudo, or let this user in with chown= or chmod= of [unix_http_server]"
	}
	c.failWithHint(exitGeneric, "error: "+describe(err), c.serverURL, hint)
}

// run reads the words behind a command and does what they say.
func (c *control) run(ctx context.Context, cmd *command, args []string) error {
	in, err := cmd.parse(args)
	if err != nil {
		c.refuse(exitInvalidArgs, "%s: %s", cmd.name, err)
		return nil
	}
	if in.is("help") {
		fmt.Fprint(c.out, cmd.helpPage())
		return nil
	}
	return c.dispatch(ctx, in)
}

// dispatch runs a command here or on the nodes that it names.
func (c *control) dispatch(ctx context.Context, in *invocation) error {
	cmd := in.command
	c.data = in.text("output") == "json"
	c.locations = nil
	if mistake := in.findMistake(); mistake != nil {
		return c.reportMistake(ctx, cmd, mistake)
	}
	switch {
	case cmd.name == "status" && in.text("output") != "": // which the daemon answers for all nodes, and with its own patterns
		other := *cmd
		other.patterns = 0
		other.run = showStatus
		in.command = &other
		return c.execute(ctx, *in)
	case in.text("nodes") == "", cmd.family == ours, cmd.readsNodes: // the daemon or the command asks the nodes
		return c.execute(ctx, *in)
	case cmd.isClusterWide && in.text("nodes") == "all": // one request covers all nodes
		return c.execute(ctx, *in)
	case cmd.name == "tail" && in.modifier == "-f":
		return c.followOnNodes(ctx, in.text("nodes"), in.names[0], tailChannel(in), "node-prefix")
	}
	return c.onNodes(ctx, in)
}

// execute runs a command on the node that the control is for.
func (c *control) execute(ctx context.Context, in invocation) error {
	if ok, err := c.checkFor(ctx, in.command); err != nil || !ok {
		return err
	}
	if in.strategies != nil {
		in.strategy = slices.Index(in.strategies, in.names[0])
	}
	if in.locates && c.node == "" {
		var err error
		c.locations, err = c.locate(ctx)
		if err != nil {
			return err
		}
	}
	in.typed = in.names
	c.unnamedJobs = nil
	if in.patterns > 0 && len(in.names) >= in.patterns {
		names, err := c.expand(ctx, in.family, in.names[in.patterns-1:])
		if err != nil || len(names) == 0 { // none is not all
			return err
		}
		in.names = slices.Concat(in.names[:in.patterns-1], names)
	}
	if in.run == nil {
		return c.callMethod(ctx, &in)
	}
	return in.run(ctx, c, &in)
}

// checkFor reports whether the server can run a command. If it cannot, the user has been told why.
func (c *control) checkFor(ctx context.Context, cmd *command) (bool, error) {
	switch {
	case cmd.family == supvisors:
		return clusterCheck(ctx, c)
	case cmd.check != nil:
		return cmd.check(ctx, c)
	}
	return true, nil
}

// login asks for the credentials that the server wants.
func (c *control) login(ctx context.Context) error {
	user, err := c.console.ReadLine(ctx, "Username:")
	if err != nil {
		return err
	}
	password, err := c.console.ReadPassword(ctx, "Password:")
	if err != nil {
		return err
	}
	c.printf("")
	c.username = user
	c.password = password
	c.client = nil
	return nil
}

// connect makes another server the one that commands go to.
func (c *control) connect(url string) {
	c.serverURL = url
	c.client = nil
	c.supvisors = nil
}

// isOnSocket reports whether the commands go to a Unix socket.
func (c *control) isOnSocket() bool { return strings.HasPrefix(c.serverURL, "unix://") }

// confirm asks before something that cannot be undone; outside the shell there is no question.
func (c *control) confirm(ctx context.Context, question string) (bool, error) {
	if !c.interactive {
		return true, nil
	}
	answer, err := c.console.ReadLine(ctx, question)
	return strings.HasPrefix(strings.ToLower(answer), "y"), err
}

// agree asks a question on the terminal, unless --yes has answered it. Anything but yes makes the command fail.
func (c *control) agree(ctx context.Context, in *invocation, question string) (bool, error) {
	if in.is("yes") {
		return true, nil
	}
	if !c.console.InputIsTerminal() {
		c.refuse(exitInvalidArgs, "%s: there is no terminal to ask on; add --yes", in.name)
		return false, nil
	}
	if before, prompt, two := strings.Cut(question, "\n"); two {
		c.printf("%s", before)
		question = prompt
	}
	if answer, err := c.console.ReadLine(ctx, question); err != nil ||
		!strings.HasPrefix(strings.ToLower(answer), "y") {
		c.fail(exitGeneric, "nothing was changed")
		return false, ctx.Err()
	}
	return true, nil
}
