package ctl

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func status(ctx context.Context, c *control, in *invocation) error {
	names := in.names
	all, err := c.allProcesses(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(info record) bool { return isGarbled(info.namespec()) }) {
		if exact, err := c.withJSON().allProcesses(ctx); err == nil {
			all = exact
		}
	}
	infos := all
	if len(names) > 0 && !slices.Contains(names, "all") {
		infos = c.selectProcesses(all, names)
	}
	var reasons map[string]string
	if slices.ContainsFunc(infos, func(info record) bool { return process.State(info.number("state")).IsStopped() }) {
		reasons = c.fetchReasons(ctx)
	}
	c.showStatuses(infos, reasons)
	if len(names) == 0 {
		c.printDrainedNodes(ctx)
	}
	for _, info := range infos {
		if process.State(info.number("state")).IsStopped() {
			c.exitStatus = exitStatusNotRunning
		}
	}
	return nil
}

func (c *control) allProcesses(ctx context.Context) ([]record, error) {
	return c.callRecords(ctx, "supervisor.getAllProcessInfo")
}

// selectProcesses returns the processes that names selects, in the order of names. It prints an error for each
// name that matches nothing.
func (c *control) selectProcesses(all []record, names []string) []record {
	var chosen []record
	for _, name := range names {
		matching := matchProcesses(all, name)
		switch spec := process.ParseNamespec(name); {
		case c.replicas.has(name):
			chosen = append(chosen, c.matchWithReplicas(all, name)...)
		case len(matching) > 0:
			chosen = append(chosen, matching...)
		case spec.WholeGroup():
			c.failUnknownName(exitStatusUnknown, "%s: ERROR (no such group)", spec.Group)
		default:
			c.sawUnknownName = true
			c.failWithHint(exitStatusUnknown, name+": ERROR (no such process)", name, groupHint(all, name))
		}
	}
	return chosen
}

// matchProcesses returns the records from Supervisor's API that match a process name or "group:*".
func matchProcesses(all []record, name string) []record {
	spec := process.ParseNamespec(name)
	var matching []record
	for _, info := range all {
		if info.text("group") == spec.Group && (spec.WholeGroup() || info.text("name") == spec.Process) {
			matching = append(matching, info)
		}
	}
	return matching
}

// showStatuses prints a line for each process. The reasons that the cluster has for their states follow as hints.
func (c *control) showStatuses(infos []record, reasons map[string]string) {
	width := 30
	for _, info := range infos {
		width = max(width, utf8.RuneCountInString(console.Sanitize(info.namespec())))
	}
	lines := make([]string, len(infos))
	for i, info := range infos {
		lines[i] = pad(console.Sanitize(info.namespec()), width+3) + pad(info.text("statename"), 10) +
			console.SanitizeLines(info.text("description"))
	}
	// All lines are printed with one write, because there may be thousands.
	if len(lines) > 0 {
		c.printf("%s", strings.Join(lines, "\n"))
	}
	for _, info := range infos {
		c.printHint(info.namespec(), reasons[info.namespec()])
	}
}

func pid(ctx context.Context, c *control, in *invocation) error {
	names := in.names
	switch {
	case len(names) == 0:
		var pid any
		if err := c.call(ctx, "supervisor.getPID", &pid); err != nil {
			return err
		}
		c.printf("%s", pyStr(pid))
		return nil
	case slices.Contains(names, "all"):
		infos, err := c.allProcesses(ctx)
		for _, info := range infos {
			c.printf("%s", info.text("pid"))
		}
		return err
	}
	for _, name := range names {
		if err := c.pidOf(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func (c *control) pidOf(ctx context.Context, name string) error {
	if c.replicas.has(name) {
		return c.printReplicaPIDs(ctx, name)
	}
	info, err := c.callRecord(ctx, "supervisor.getProcessInfo", name)
	switch {
	case isFault(err, rpc.BadName):
		c.failWithHint(exitGeneric, "No such process "+name, name, nameHint(c.knownProcesses(ctx), name))
		return nil
	case err != nil:
		return err
	}
	c.printf("%s", info.text("pid"))
	if info.number("pid") == 0 {
		c.exitStatus = exitNotRunning
		c.noteRemote(ctx, name)
	}
	return nil
}

// noteRemote names the nodes of a managed process that runs elsewhere. pid does not follow the process there, because
// a script would send its signal to an unrelated process of this host.
func (c *control) noteRemote(ctx context.Context, name string) {
	if c.node != "" {
		return
	}
	all, _ := c.locate(ctx) // An error only means that there is no note.
	if l, _ := all.find(name); l.isRemote() {
		c.notef("%s runs on %s: add --nodes %s", name, strings.Join(l.Running, ", "), strings.Join(l.Running, ","))
	}
}

func version(ctx context.Context, c *control, in *invocation) error {
	if in.isSet("client") { // --client works without a server.
		return c.printText("supervisorctl " + build.String())
	}
	if ok, err := checkSupervisor(ctx, c); err != nil || !ok {
		return err
	}
	var text string
	if err := c.call(ctx, "supervisor.getSupervisorVersion", &text); err != nil {
		return err
	}
	return c.printText(text)
}

// validateOpen checks the argument of open, with the same message as Supervisor.
func validateOpen(in *invocation) *usageError {
	scheme, _, _ := strings.Cut(strings.Join(in.names, " "), ":")
	if !slices.Contains([]string{"unix", "http", "https"}, strings.ToLower(scheme)) {
		return originalError(exitGeneric, "ERROR: url must be http:// or unix://")
	}
	return nil
}

// openServer implements the command open. It switches to another server and prints its status, without changing
// the exit status.
func openServer(ctx context.Context, c *control, in *invocation) error {
	c.switchServer(in.names[0])
	exit := c.exitStatus
	err := c.runCommand(ctx, c.commands.find("status"), nil)
	if !errors.Is(err, context.Canceled) {
		c.exitStatus = exit
	}
	return err
}
