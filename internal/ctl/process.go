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

// action describes an operation such as start or stop: its RPC methods, its result messages, and how it is
// routed in a cluster.
type action struct {
	// These are the RPC methods for one process, for a group and for all processes. group is empty if there is
	// no group method.
	processMethod, groupMethod, allMethod string
	// replicasMethod is the RPC method for replicas on any node. If it is empty, processMethod is called on the node of
	// each replica.
	replicasMethod string
	// args holds the RPC arguments that follow the process name.
	args []any
	// successText is printed after the name of the process if the action succeeds.
	successText string
	// faults maps the expected fault codes to the texts that are printed for them.
	faults map[int]string
	// printsRawFailure is set if the fault FAILED is printed as the server's text alone.
	printsRawFailure bool
	// harmlessFault is the fault code that does not change the exit status.
	harmlessFault int
	// noGroupStatus is the exit status for an unknown group.
	noGroupStatus int
	// startsProcess is set if the action could start a second copy of a managed process.
	startsProcess bool
	// followsProcess is set if the action is sent to the node on which a managed process runs.
	followsProcess bool
	// followsLastNode is set if the action on a stopped managed process is sent to the node that ran the
	// process last.
	followsLastNode bool
	// isConfined is set if the action skips managed processes on other nodes.
	isConfined bool
	// precedesStart is set for the stop half of a restart. That half prints no rejections, because the start
	// half prints them.
	precedesStart bool
}

var (
	startAction = action{
		processMethod:  "supervisor.startProcess",
		groupMethod:    "supervisor.startProcessGroup",
		allMethod:      "supervisor.startAllProcesses",
		replicasMethod: "ops.start_replicas",
		successText:    "started",
		startsProcess:  true,
		harmlessFault:  rpc.AlreadyStarted,
		noGroupStatus:  exitInvalidArgs,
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
		processMethod:    "supervisor.stopProcess",
		groupMethod:      "supervisor.stopProcessGroup",
		allMethod:        "supervisor.stopAllProcesses",
		replicasMethod:   "ops.stop_replicas",
		successText:      "stopped",
		followsProcess:   true,
		harmlessFault:    rpc.NotRunning,
		noGroupStatus:    exitGeneric,
		printsRawFailure: true,
		faults:           signalFaults,
	}
	signalAction = action{
		processMethod:    "supervisor.signalProcess",
		groupMethod:      "supervisor.signalProcessGroup",
		allMethod:        "supervisor.signalAllProcesses",
		successText:      "signalled",
		followsProcess:   true,
		noGroupStatus:    exitGeneric,
		printsRawFailure: true,
		faults:           signalFaults,
	}
	clearAction = action{
		processMethod:   "supervisor.clearProcessLogs",
		allMethod:       "supervisor.clearAllProcessLogs",
		successText:     "cleared",
		followsProcess:  true,
		followsLastNode: true,
		faults:          map[int]string{rpc.BadName: "no such process", rpc.Failed: "failed"},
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
	if slices.Contains(in.names, "all") {
		if err := c.loadReplicasForStartAll(ctx); err != nil {
			return err
		}
	}
	return c.performAction(ctx, startAction, in.names)
}

func stop(ctx context.Context, c *control, in *invocation) error {
	c.confirmLocations(ctx, in.names)
	return c.performAction(ctx, stopAction, in.names)
}

func restart(ctx context.Context, c *control, in *invocation) error {
	if err := c.prepareStart(ctx, in); err != nil {
		return err
	}
	c.confirmLocations(ctx, in.names)
	if in.isSet("rolling") {
		return c.restartRolling(ctx, in.names)
	}
	stopping, starting := restartActions()
	if err := c.performAction(ctx, stopping, in.names); err != nil {
		return err
	}
	c.recordMoves(ctx)
	return c.performAction(ctx, starting, in.names)
}

// restartActions returns the two halves of a restart. The start goes to the node on which the process was stopped.
// The first half skips replicas, and the second half restarts them.
func restartActions() (stopping, starting action) {
	stopping = stopAction
	starting = startAction
	stopping.precedesStart = true
	starting.replicasMethod = restartReplicasMethod
	starting.followsProcess = true
	starting.followsLastNode = true
	return stopping, starting
}

func signalProcesses(ctx context.Context, c *control, in *invocation) error {
	c.confirmLocations(ctx, in.names[1:])
	a := signalAction
	a.args = []any{in.names[0]}
	return c.performAction(ctx, a, in.names[1:])
}

func clearLogs(ctx context.Context, c *control, in *invocation) error {
	return c.performAction(ctx, clearAction, in.names)
}

// performAction performs an action on each named process or group, and prints every result.
func (c *control) performAction(ctx context.Context, a action, names []string) error {
	if slices.Contains(names, "all") {
		names = []string{"all"}
	}
	for len(names) > 0 {
		name, count := names[0], 1
		var err error
		switch {
		case c.replicas.has(name):
			// Adjacent names of replicas share one request, so that they start or stop in parallel.
			for count < len(names) && c.replicas.has(names[count]) {
				count++
			}
			err = c.actWithReplicas(ctx, a, names[:count])
		case name == "all", isSelection(name) && a.groupMethod != "":
			err = c.actOnSelection(ctx, a, name)
		default:
			err = c.actOnOne(ctx, a, name)
		}
		if err != nil {
			return err
		}
		names = names[count:]
	}
	return nil
}

// actOnSelection performs an action on the processes that "all" or "group:*" selects.
func (c *control) actOnSelection(ctx context.Context, a action, word string) error {
	routes, err := c.planRoutes(ctx, a, word)
	switch {
	case err != nil:
		return err
	case routes != nil:
		return c.actOnRoutes(ctx, a, routes)
	case word == "all":
		return c.actOnMany(ctx, a, a.allMethod, a.args...)
	}
	return c.actOnGroup(ctx, a, process.ParseNamespec(word).Group)
}

func (c *control) actOnMany(ctx context.Context, a action, method string, args ...any) error {
	results, err := c.callRecords(ctx, method, args...)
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
	err := c.actOnMany(ctx, a, a.groupMethod, append([]any{group}, a.args...)...)
	if isFault(err, rpc.BadName) {
		c.failUnknownName(a.noGroupStatus, "%s: ERROR (no such group)", group)
		return nil
	}
	return err
}

func (c *control) actOnOne(ctx context.Context, a action, name string) error {
	r := c.routeOf(a, name)
	if r.rejection != "" {
		c.reportRejectedRoute(a, r)
		return nil
	}
	c.announceRoute(a, r)
	result, err := c.callRoute(ctx, a, r)
	if err != nil {
		return err
	}
	if result.Code == rpc.BadName && faultHint(result.Text) == "" {
		result.Text += "; " + nameHint(c.knownProcesses(ctx), name)
	}
	return c.printResult(a, process.ParseNamespec(name).String(), result.Code, result.Text)
}

// printResult prints the result of an action on one process, and updates the exit status.
func (c *control) printResult(a action, name string, code int, text string) error {
	words, expected := a.faults[code]
	switch {
	case code == rpc.Success:
		_, instead, _ := strings.Cut(text, "; ") // The daemon may have done something else, such as resume a job.
		c.printf("%s: %s", name, cmp.Or(instead, a.successText))
	case expected:
		c.sawUnknownName = c.sawUnknownName || code == rpc.BadName
		c.printWithHint(name+": ERROR ("+words+")", name, faultHint(text))
	case code == rpc.Failed && a.printsRawFailure:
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
	case a.harmlessFault, rpc.Success:
	case rpc.SpawnError, rpc.AbnormalTermination, rpc.NotRunning:
		c.exitStatus = exitNotRunning
	default:
		c.exitStatus = exitGeneric
	}
	return nil
}
