package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/upload"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// These exit statuses follow the LSB convention for init scripts, as those of Supervisor's client do.
const (
	exitSuccess       = 0
	exitGeneric       = 1
	exitInvalidArgs   = 2
	exitUnimplemented = 3
	exitPrivileges    = 4
	exitNotInstalled  = 5
	exitNotRunning    = 7

	exitStatusNotRunning = 3 // Only the command status uses this value.
	exitStatusUnknown    = 4 // The state of a process, or the result of a command, is unknown.

	exitInterrupted = 130 // The user pressed Ctrl-C during a command.
)

// errQuit is returned by a command to end the interactive shell.
var errQuit = errors.New("quit")

// control runs commands against one server, and holds the state of the current command. It is not safe for
// concurrent use: code that calls several nodes in parallel makes a copy for each goroutine.
type control struct {
	// isInShell is true if the commands come from the prompt, and not from the arguments.
	isInShell bool
	options
	out, errOut io.Writer
	console     *console.Console
	commands    commandTable
	// optionsOutsideApp holds the options that enterAppContext has replaced, or nil.
	optionsOutsideApp *options
	// sentApp is the app file of the running deploy, or nil. The daemon's messages refer to its lines.
	sentApp *upload.AppFile
	// transport carries the requests if there is no context. Copies of the control share it.
	transport *client.Transport
	// node is the node to which the server forwards the calls. It is empty if the calls are for the server
	// itself.
	node string
	// serverNode is the node of a context that was the server when the command began. It is empty without a context,
	// and if there is only one node.
	serverNode string
	// announce prints the target on its first call during a command. It is nil if the target is obvious.
	announce func()
	// changes is nil outside a command.
	changes *changeLog
	// advice is nil outside a command line.
	advice *adviceLog
	// elections is nil outside a command, so that completion never waits. Copies of the control share it.
	elections *operation.ElectionWaiter
	// exitStatus is the exit status that the current command has set so far.
	exitStatus int
	// printsJSON is set by "-o json". Standard output then carries only the requested data.
	printsJSON bool
	// isMCPCall is set if an AI assistant runs the command through the MCP server.
	isMCPCall bool
	// hidesAdvice is set if standard error is redirected; see advise.
	hidesAdvice bool
	// failed is set once an error was printed. A non-zero exitStatus alone may just report a finding, such as a
	// stopped process.
	failed bool
	// sawUnknownName is set if an error was about a name that the daemon does not know.
	sawUnknownName bool
	// emptyLogs counts the logs in which tail has found nothing to print.
	emptyLogs int
	// explainedNames holds the unknown names for which the daemon has sent a hint. Copies of the control share it.
	explainedNames map[string]bool
	// reviewedNames holds the unknown names that the client has already looked up in the daemon's files.
	reviewedNames map[string]bool
	// isUnreachable is set if the command could not connect to the daemon.
	isUnreachable bool
	// isOneOfMany is set if the same command also runs on other nodes.
	isOneOfMany bool
	// interruptedAt is zero unless the client is completing an operation that an upgrade of the daemon interrupted.
	// It is then the time at which that operation began.
	interruptedAt time.Time
	// wantsJSON makes every call use JSON instead of XML-RPC; see withJSON.
	wantsJSON bool
	// locations says where the managed processes ran when the command began. It is nil unless the command sets
	// needsLocations.
	locations operation.Locations
	// replicas has the replicated programs that the command may concern, as they were when it began. It is nil unless
	// the command sets findsReplicas.
	replicas operation.Programs
	// named has the processes of the managed applications that the command's arguments give by their bare names.
	named operation.Locations

	// unnamedJobs holds the scheduled jobs that the user did not name explicitly. A start only resumes the
	// schedule of such a job, and does not run the job.
	unnamedJobs map[string]bool

	// cachedProcesses caches the process list for completion and hints until the next command.
	cachedProcesses []record
	// serverHasSupvisors caches whether the server has the Supvisors API. It is nil until the server was
	// queried.
	serverHasSupvisors *bool
}

func newControl(o options, in *console.Console, out, errOut io.Writer) *control {
	if errOut == nil {
		errOut = io.Discard
	}
	return &control{
		options:     o,
		console:     in,
		out:         out,
		errOut:      errOut,
		commands:    commands,
		transport:   &client.Transport{},
		hidesAdvice: isRedirected(errOut),
	}
}

// printf prints one line on standard output. It appends the newline.
func (c *control) printf(format string, args ...any) { fmt.Fprintf(c.out, format+"\n", args...) }

// printDiagnostic prints a message that is not part of the result. The message goes to standard output, as in
// Supervisor, unless that is reserved for JSON.
func (c *control) printDiagnostic(format string, args ...any) {
	text := secret.RedactCredentials(fmt.Sprintf(format, args...))
	if c.printsJSON {
		fmt.Fprintln(c.errOut, text)
		return
	}
	c.printf("%s", text)
}

// fail prints an error message with printDiagnostic, and sets the exit status.
func (c *control) fail(status int, format string, args ...any) {
	c.exitStatus = status
	c.failed = true
	c.printDiagnostic(format, args...)
}

// failUnknownName is like fail, for an error about a name that the daemon does not know.
func (c *control) failUnknownName(status int, format string, args ...any) {
	c.sawUnknownName = true
	c.fail(status, format, args...)
}

// failOnStderr prints an error message on standard error, and sets the exit status. It is for errors that
// neither Supervisor nor Supvisors has.
func (c *control) failOnStderr(status int, format string, args ...any) {
	c.exitStatus = status
	c.failed = true
	fmt.Fprintln(c.errOut, console.Sanitize(secret.RedactCredentials(fmt.Sprintf(format, args...))))
}

// failWithHelp prints a usage error of a Supervisor or Supvisors command, followed by the command's help text.
func (c *control) failWithHelp(status int, cmd *command, format string, args ...any) error {
	c.fail(status, format, args...)
	c.printDiagnostic("%s", helpOf(cmd.name))
	return nil
}

// runLine runs one command line, and prints any error. It returns an error only if the shell must end: errQuit,
// or context.Canceled after Ctrl-C.
func (c *control) runLine(ctx context.Context, line string) error {
	name, args, whole := parseLine(line)
	if whole == "" {
		return nil
	}
	cmd := c.commands.find(name)
	first, rest, _ := strings.Cut(whole, " ")
	// parseLine ends the name at a dash, as Python does, but commands such as join-token have a dash in their name.
	if dashed := c.commands.find(first); dashed != nil {
		cmd = dashed
		args = strings.Fields(rest)
	}
	if cmd == nil {
		c.fail(exitGeneric, "*** Unknown syntax: %s", whole)
		c.suggestCommands(whole)
		return nil
	}
	c.cachedProcesses = nil
	c.printsJSON = false
	c.sawUnknownName = false
	c.isUnreachable = false
	c.advice = &adviceLog{}
	defer func() { c.advice = nil }()
	if cmd.family == familyNative {
		var err error
		args, err = process.SplitCommand(whole[len(cmd.name):])
		if err != nil {
			c.fail(exitInvalidArgs, "%s: %s", cmd.name, err)
			return nil
		}
	}
	defer c.leaveAppContext()
	err := c.runCommand(ctx, cmd, args)
	for isUnauthorized(err) {
		c.printDiagnostic("Server requires authentication")
		if !c.interactive || c.cluster() != nil {
			break
		}
		err = c.login(ctx)
		if err == nil {
			err = c.runCommand(ctx, cmd, args)
		}
	}
	if errors.Is(err, errQuit) || errors.Is(err, context.Canceled) {
		return err
	}
	if err != nil {
		c.reportError(cmd, err)
	}
	c.suggestEquivalent(cmd, whole)
	c.suggestLogin(cmd, err)
	return nil
}

// reportError prints the error that a command has returned, and sets the exit status.
func (c *control) reportError(cmd *command, err error) {
	if isFault(err, rpc.Forbidden) {
		c.fail(exitGeneric, "ERROR: %s", console.Sanitize(errorReason(err)))
		return
	}
	if text := c.endpoint().ExplainError(err); text != "" {
		c.fail(exitGeneric, "error: %s", console.Sanitize(text))
		return
	}
	text := formatException(err)
	// Scripts expect the names of Python's classes only for the commands and the errors that Python has too.
	if _, isReported := errors.AsType[ops.ReportedError](err); isReported || cmd.family == familyNative {
		text = console.Sanitize(plainError(err))
	}
	c.failWithHint(exitGeneric, "error: "+text, c.serverURL, c.accessHint(err))
}

// accessHint returns a hint if the user may not open the daemon's socket, and otherwise "".
func (c *control) accessHint(err error) string {
	if errors.Is(err, syscall.EACCES) && c.isOnSocket() {
		return "use sudo, or let this user in with chown= or chmod= of [unix_http_server]"
	}
	return ""
}

// runCommand parses the arguments of a command, and then runs the command or prints its help.
func (c *control) runCommand(ctx context.Context, cmd *command, args []string) error {
	if cmd.findVerb != nil && !cmd.passesArgs {
		cmd, args = c.commands.resolve(append([]string{cmd.name}, args...))
	}
	in, err := c.adaptToTarget(cmd).parse(args)
	if err != nil {
		c.failOnStderr(cmp.Or(cmd.usageStatus, exitInvalidArgs), "%s: %s", cmd.name, err)
		c.suggestFlag(cmd, in)
		return nil
	}
	if in.isSet("help") {
		cmd.printHelpPage(c.out)
		return nil
	}
	err = c.dispatch(ctx, in)
	// Ctrl-C is the normal end of a command that follows, so it leaves only that command, and not the shell.
	if c.isInShell && errors.Is(err, context.Canceled) && (in.isSet("follow") || in.modifier == "-f") {
		c.printf("")
		return nil
	}
	return err
}

// dispatch validates a parsed command, and runs it.
func (c *control) dispatch(ctx context.Context, in *invocation) error {
	cmd := in.command
	c.printsJSON = in.text("output") == "json"
	c.locations = nil
	c.replicas = nil
	c.named = nil
	c.explainedNames = map[string]bool{}
	c.reviewedNames = map[string]bool{}
	c.assumeFolderApp(in)
	usageErr := in.findUsageError()
	if usageErr == nil && cmd.readInput != nil {
		defer in.input.close()
		if ok, err := cmd.readInput(ctx, c, in); !ok {
			return err
		}
	}
	if usageErr == nil {
		isDecided := c.enterAppContext(in)
		if !isDecided && c.refuseAmbiguousCommand(in) {
			return nil
		}
	}
	if c.target.err != nil && cmd.defaultScope() != scopeClient && !in.isSet("client") {
		c.failOnStderr(cmp.Or(cmd.usageStatus, exitInvalidArgs), "%s: %s", cmd.name, c.target.err)
		return nil
	}
	if usageErr != nil {
		err := c.reportUsageError(ctx, cmd, usageErr)
		c.suggestFlag(cmd, in)
		c.suggestFolderApp(in)
		return err
	}
	changes, outer := newChangeLog(in), c.changes // A command such as secret dispatches a further command.
	c.changes = changes
	defer func() { c.changes = outer }()
	if c.elections == nil {
		c.elections = &operation.ElectionWaiter{OnLongWait: c.announceWait}
		defer func() { c.elections = nil }()
	}
	began := time.Now()
	err := c.dispatchToTarget(ctx, in)
	err = c.blameUpgrade(ctx, began, err)
	if cmd.family == familyNative { // The calls that precede the run function may have failed.
		err = c.reportNative(ctx, cmd.name, nil, err)
	} else if c.reportOldDaemon(ctx, err) {
		err = nil
	}
	if err == nil {
		c.reportUnsaved(ctx, changes)
		c.warnOfMissedMembers(ctx, in, changes)
	}
	if isFault(err, rpc.BadName) && !c.isMCPCall { // The error must precede the suggestion.
		c.reportError(cmd, err)
		c.sawUnknownName = true
		err = nil
	}
	if c.sawUnknownName && err == nil {
		c.suggestNames(ctx, in)
	}
	_, isAnswered := errors.AsType[*rpc.Fault](err)
	if !c.hidesAdvice && (err == nil || isAnswered) {
		c.adviseNextSteps(ctx, in)
	}
	return err
}

// dispatchToNodes runs a command on the server or on the nodes that --nodes selects.
func (c *control) dispatchToNodes(ctx context.Context, in *invocation) error {
	switch cmd := in.command; {
	case cmd.name == "status" && in.text("nodes") == "all" && c.showsManagedOnce(in):
		return showAllNodes(ctx, c, in)
	case cmd.name == "status" && in.text("output") != "":
		// With -o, a single ops.status call covers all nodes, and status matches the patterns itself.
		other := *cmd
		other.firstPatternArg = 0
		in.command = &other
		return c.execute(ctx, *in)
	case in.text("nodes") == "", cmd.family == familyNative, cmd.readsNodes:
		// If --nodes is given, either the daemon or the command's run function handles it.
		return c.execute(ctx, *in)
	case cmd.isClusterWide && in.text("nodes") == "all": // A single request covers all nodes.
		return c.execute(ctx, *in)
	case cmd.name == "tail" && in.modifier == "-f":
		return c.followOnNodes(ctx, in.text("nodes"), in.names[0], tailChannel(in), "node-prefix")
	}
	return c.runOnSelectedNodes(ctx, in)
}

// execute checks the server, expands patterns, and runs a command on the single node that c addresses.
func (c *control) execute(ctx context.Context, in invocation) error {
	if ok, err := c.checkServerFor(ctx, in.command); err != nil || !ok {
		return err
	}
	if in.verb != "" {
		return in.run(ctx, c, &in)
	}
	if in.strategies != nil {
		in.strategy = slices.Index(in.strategies, in.names[0])
	}
	if in.needsLocations && c.node == "" {
		var err error
		c.locations, err = c.locate(ctx)
		if err != nil {
			return err
		}
	}
	if err := c.loadReplicas(ctx, &in); err != nil {
		return err
	}
	in.rawNames = in.names
	c.unnamedJobs = nil
	if in.firstPatternArg > 0 && len(in.names) >= in.firstPatternArg {
		names, err := c.expandPatterns(ctx, in.family, in.names[in.firstPatternArg-1:])
		// An empty selection ends the command, because the run function would treat no names as "all".
		if err != nil || len(names) == 0 {
			return err
		}
		in.names = slices.Concat(in.names[:in.firstPatternArg-1], names)
	}
	if in.run == nil {
		return c.callMethod(ctx, &in)
	}
	err := in.run(ctx, c, &in)
	if in.family == familyNative {
		return c.reportNative(ctx, in.name, in.wording, err)
	}
	return err
}

// checkServerFor reports whether the server can run a command. It prints the reason if the server cannot.
func (c *control) checkServerFor(ctx context.Context, cmd *command) (bool, error) {
	switch {
	case cmd.family == familySupvisors:
		return checkSupvisors(ctx, c)
	case cmd.check != nil:
		return cmd.check(ctx, c)
	}
	return true, nil
}

// login prompts for a user name and a password, and uses them for all further calls.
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
	return nil
}

// switchServer sends all further commands to the server at url.
func (c *control) switchServer(url string) {
	c.serverURL = url
	c.target = target{}
	c.serverHasSupvisors = nil
}

// isOnSocket reports whether the server's URL is a Unix socket.
func (c *control) isOnSocket() bool { return strings.HasPrefix(c.serverURL, "unix://") }

// confirm asks the user to confirm an irreversible action. Outside the interactive shell, it returns true
// without asking.
func (c *control) confirm(ctx context.Context, question string) (bool, error) {
	if !c.interactive {
		return true, nil
	}
	answer, err := c.console.ReadLine(ctx, question)
	return strings.HasPrefix(strings.ToLower(answer), "y"), err
}

// requireConfirmation asks the user to confirm an action, unless --yes was given. The command fails if the user
// declines or if there is no terminal.
func (c *control) requireConfirmation(ctx context.Context, in *invocation, question string) (bool, error) {
	if in.isSet("yes") {
		return true, nil
	}
	if !c.console.InputIsTerminal() {
		c.failOnStderr(exitInvalidArgs, "%s: the command needs confirmation, but there is no terminal to ask "+
			"on; add --yes", in.name)
		return false, nil
	}
	if before, prompt, two := strings.Cut(question, "\n"); two {
		c.printf("%s", before)
		question = prompt
	}
	answer, err := c.console.ReadLine(ctx, question)
	if err != nil || !strings.HasPrefix(strings.ToLower(answer), "y") {
		c.fail(exitGeneric, "nothing was changed")
		return false, ctx.Err()
	}
	return true, nil
}
