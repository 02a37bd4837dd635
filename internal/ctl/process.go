package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// action is something done to processes by name, group or all together, and how its results are told.
type action struct {
	one, group, all string         // methods; group is "" when groups are not distinguished
	args            []any          // further arguments after the name
	done            string         // the word for success
	faults          map[int]string // the words for the faults that are expected
	failureText     bool           // FAILED is told in the server's words
	harmless        int            // fault that leaves the exit status alone
	noGroupStatus   int            // exit status when a group is unknown
	starts          bool           // it could make a second copy of a managed process
	follows         bool           // it goes to the node on which a managed process runs
	followsLast     bool           // if a managed process runs nowhere, it goes to the node that ran the process last
	isConfined      bool           // it leaves the managed processes of other nodes alone
	precedesStart   bool           // it is the stop of a restart, whose start reports what is refused
}

var (
	startAction = action{
		one:           "supervisor.startProcess",
		group:         "supervisor.startProcessGroup",
		all:           "supervisor.startAllProcesses",
		done:          "started",
		starts:        true,
		harmless:      rpc.AlreadyStarted,
		noGroupStatus: exitInvalidArgs,
		faults: map[int]string{
			rpc.BadName:             "no such process",
			rpc.NoFile:              "no such file",
			rpc.NotExecutable:       "file is not executable",
			rpc.AlreadyStarted:      "already started",
			rpc.SpawnError:          "spawn error",
			rpc.AbnormalTermination: "abnormal termination",
		},
	}
	stopAction = action{
		one:           "supervisor.stopProcess",
		group:         "supervisor.stopProcessGroup",
		all:           "supervisor.stopAllProcesses",
		done:          "stopped",
		follows:       true,
		harmless:      rpc.NotRunning,
		noGroupStatus: exitGeneric,
		failureText:   true,
		faults:        signalFaults,
	}
	signalAction = action{
		one:           "supervisor.signalProcess",
		group:         "supervisor.signalProcessGroup",
		all:           "supervisor.signalAllProcesses",
		done:          "signalled",
		follows:       true,
		noGroupStatus: exitGeneric,
		failureText:   true,
		faults:        signalFaults,
	}
	clearAction = action{
		one:         "supervisor.clearProcessLogs",
		all:         "supervisor.clearAllProcessLogs",
		done:        "cleared",
		follows:     true,
		followsLast: true,
		faults:      map[int]string{rpc.BadName: "no such process", rpc.Failed: "failed"},
	}

	signalFaults = map[int]string{
		rpc.BadName:    "no such process",
		rpc.BadSignal:  "bad signal name",
		rpc.NotRunning: "not running",
	}
)

func start(ctx context.Context, c *control, in *invocation) error {
	if err := c.prepareStart(ctx, in); err != nil {
		return err
	}
	c.confirmLocations(ctx, in.names)
	return c.act(ctx, startAction, in.names)
}

func stop(ctx context.Context, c *control, in *invocation) error {
	c.confirmLocations(ctx, in.names)
	return c.act(ctx, stopAction, in.names)
}

func restart(ctx context.Context, c *control, in *invocation) error {
	if err := c.prepareStart(ctx, in); err != nil {
		return err
	}
	c.confirmLocations(ctx, in.names)
	if in.is("rolling") {
		return c.restartRolling(ctx, in.names)
	}
	stopping, starting := restartActions()
	if err := c.act(ctx, stopping, in.names); err != nil {
		return err
	}
	c.noteMoves(ctx)
	return c.act(ctx, starting, in.names)
}

// restartActions returns the two halves of a restart. The start goes to the node on which the process was stopped.
func restartActions() (stopping, starting action) {
	stopping = stopAction
	starting = startAction
	stopping.precedesStart = true
	starting.follows = true
	starting.followsLast = true
	return stopping, starting
}

func signalProcesses(ctx context.Context, c *control, in *invocation) error {
	c.confirmLocations(ctx, in.names[1:])
	a := signalAction
	a.args = []any{in.names[0]}
	return c.act(ctx, a, in.names[1:])
}

func clearLogs(ctx context.Context, c *control, in *invocation) error {
	return c.act(ctx, clearAction, in.names)
}

// act carries out an action on each name and tells every result.
func (c *control) act(ctx context.Context, a action, names []string) error {
	if slices.Contains(names, "all") {
		return c.actOnSelection(ctx, a, "all")
	}
	for _, name := range names {
		var err error
		if process.ParseNamespec(name).WholeGroup() && a.group != "" {
			err = c.actOnSelection(ctx, a, name)
		} else {
			err = c.actOnOne(ctx, a, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// actOnSelection carries out an action on all or on group:*.
func (c *control) actOnSelection(ctx context.Context, a action, word string) error {
	routes, err := c.planRoutes(ctx, a, word)
	switch {
	case err != nil:
		return err
	case routes != nil:
		return c.actOnRoutes(ctx, a, routes)
	case word == "all":
		return c.actOnMany(ctx, a, a.all, a.args...)
	}
	return c.actOnGroup(ctx, a, process.ParseNamespec(word).Group)
}

func (c *control) actOnMany(ctx context.Context, a action, method string, args ...any) error {
	results, err := c.records(ctx, method, args...)
	if err != nil {
		return err
	}
	for _, r := range results {
		if err := c.printResult(a, r.namespec(), r.number("status"), r.text("description")); err != nil {
			return err
		}
	}
	return nil
}

func (c *control) actOnGroup(ctx context.Context, a action, group string) error {
	err := c.actOnMany(ctx, a, a.group, append([]any{group}, a.args...)...)
	if isFault(err, rpc.BadName) {
		c.failUnknownName(a.noGroupStatus, "%s: ERROR (no such group)", group)
		return nil
	}
	return err
}

func (c *control) actOnOne(ctx context.Context, a action, name string) error {
	r := c.routeOf(a, name)
	if r.refusal != "" {
		c.reportRefusal(a, r)
		return nil
	}
	c.announce(a, r)
	result, err := c.callRoute(ctx, a, r)
	if err != nil {
		return err
	}
	if result.Code == rpc.BadName && faultHint(result.Text) == "" {
		result.Text += "; " + groupHint(c.knownProcesses(ctx), name)
	}
	return c.printResult(a, process.ParseNamespec(name).String(), result.Code, result.Text)
}

// printResult prints the result of an action on one process and lets it decide the exit status.
func (c *control) printResult(a action, name string, code int, text string) error {
	words, expected := a.faults[code]
	switch {
	case code == rpc.Success:
		_, instead, _ := strings.Cut(text, "; ") // The daemon may have done something else, such as resume a job.
		c.printf("%s: %s", name, cmp.Or(instead, a.done))
	case expected:
		c.unknownName = c.unknownName || code == rpc.BadName
		c.printWithHint(name+": ERROR ("+words+")", name, faultHint(text))
	case code == rpc.Failed && a.failureText:
		c.printf("%s", text)
	case code == rpc.Failed:
		c.printf("%s: ERROR (%s)", name, strings.TrimPrefix(text, "FAILED: "))
	case code == codeUnreachable:
		c.printf("%s: ERROR (%s)", name, console.Sanitize(text))
	case code == rpc.Disabled:
		c.printf("%s: ERROR disabled", name)
	case code == rpc.Forbidden:
		c.printf("%s: ERROR (%s)", name, strings.TrimPrefix(text, "FORBIDDEN: "))
	default:
		return pyError{class: "ValueError", text: fmt.Sprintf("Unknown result code %d for %s", code, name)}
	}
	switch code {
	case a.harmless, rpc.Success:
	case rpc.SpawnError, rpc.AbnormalTermination, rpc.NotRunning:
		c.exit = exitNotRunning
	default:
		c.exit = exitGeneric
	}
	return nil
}
