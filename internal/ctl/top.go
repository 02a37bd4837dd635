package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/top"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// runTop implements the command top. Without a terminal, it prints the table once.
func runTop(ctx context.Context, c *control, in *invocation) error {
	if _, ok, err := c.narrowToReachable(ctx, in.rpcOptions); !ok {
		return err
	}
	backend := topBackend{ctx: ctx, control: c, nodes: cmp.Or(in.text("nodes"), "all")}
	list, err := backend.List()
	if err != nil {
		return c.reportBadArgument(err)
	}
	if c.console.IsFullTerminal() {
		return top.Run(ctx, backend, list)
	}
	for _, line := range top.Snapshot(backend, list) {
		c.printf("%s", line)
	}
	return nil
}

// topBackend implements top.Backend. Each method works on its own copy of the control, because the view calls the
// methods concurrently.
type topBackend struct {
	ctx     context.Context
	control *control
	nodes   string
}

// List implements top.Backend.
func (b topBackend) List() ([]top.Process, error) {
	c := *b.control
	infos, err := fetchStatusRows(b.ctx, &c, rpc.Map{{Name: "nodes", Value: b.nodes}})
	if err != nil {
		return nil, err
	}
	managed, _ := c.locate(b.ctx) // Without the locations, the view only has more rows.
	var list []top.Process
	for _, info := range withoutIdleCopies(infos, managed) {
		list = append(list, top.Process{
			Node:   info.Node,
			Name:   info.namespec(),
			CPU:    info.CPU,
			Memory: info.Memory,
			Cells:  info.cells(),
		})
	}
	return list, nil
}

// withoutIdleCopies removes the STOPPED rows of processes that run on another node. The row of an unmanaged process
// stays if its node has ever started it, because each node controls its own copy.
func withoutIdleCopies(list []statusRow, managed locations) []statusRow {
	isUp := map[string]bool{}
	for _, p := range list {
		if !p.isStopped() {
			isUp[p.namespec()] = true
		}
	}
	return slices.DeleteFunc(list, func(p statusRow) bool {
		name := p.namespec()
		isElsewhere := len(managed[name].Running) > 0 || isUp[name] && p.Start == 0
		return isElsewhere && process.State(p.State) == process.Stopped
	})
}

// FormatTable implements top.Backend.
func (topBackend) FormatTable(list []top.Process) []string {
	rows := make([]row, len(list))
	for i, p := range list {
		rows[i].cells = p.Cells
	}
	return tableLines(processColumns(), rows)
}

// Stop implements top.Backend.
func (b topBackend) Stop(p top.Process) []string {
	lines, isHandled := b.controlReplica(stopAction.replicasMethod, p)
	if isHandled {
		return lines
	}
	return errorLines(b.control.forNode(p.Node).call(b.ctx, "supervisor.stopProcess", nil, p.Name))
}

// Restart implements top.Backend. It refuses to start a second copy of a process that the cluster manages.
func (b topBackend) Restart(p top.Process) []string {
	lines, isHandled := b.controlReplica(restartReplicasMethod, p)
	if isHandled {
		return lines
	}
	c := b.control.forNode(p.Node)
	var err error
	c.locations, err = c.locate(b.ctx)
	if err != nil {
		return errorLines(err)
	}
	if r := c.routeOf(startAction, p.Name); r.rejection != "" {
		return []string{p.Name + " was not restarted: " + r.rejection}
	}
	if err := c.call(b.ctx, "supervisor.stopProcess", nil, p.Name); err != nil && !isFault(err, rpc.NotRunning) {
		return errorLines(err)
	}
	return errorLines(c.call(b.ctx, "supervisor.startProcess", nil, p.Name))
}

// Log implements top.Backend. It returns the last 64 KiB of the log.
func (b topBackend) Log(p top.Process) []string {
	var tail []any
	err := b.control.forNode(p.Node).withJSON().call(b.ctx, "supervisor.tailProcessStdoutLog", &tail, p.Name, 0, 64<<10)
	if err != nil {
		return errorLines(err)
	}
	text := console.FilterEscapes(fmt.Sprint(tail[0]), false, console.SanitizeLines)
	return strings.Split(strings.TrimRight(text, "\n"), "\n")
}

// controlReplica stops or restarts a process on its node only, if it is a replica. It returns the failures.
// isHandled is false if the process is known to be no replica.
func (b topBackend) controlReplica(method string, p top.Process) (lines []string, isHandled bool) {
	programs, err := b.control.fetchReplicas(b.ctx, []string{process.ParseNamespec(p.Name).Group})
	if err != nil || !programs.has(p.Name) {
		return errorLines(err), err != nil
	}
	results, err := b.control.forNode(p.Node).callRecords(b.ctx, method, controlOptions([]string{p.Name}, true))
	for _, r := range results {
		if r.number("status") != rpc.Success {
			lines = append(lines, r.text("description"))
		}
	}
	return append(lines, errorLines(err)...), true
}

// Explain implements top.Backend.
func (b topBackend) Explain(p top.Process) []string {
	explanation, err := b.control.forNode(p.Node).callRecord(b.ctx, "ops.why", p.Name)
	if err != nil {
		return errorLines(err)
	}
	return strings.Split(explanation.text("text"), "\n")
}

// errorLines returns the lines that the top view shows for err, or nil if err is nil.
func errorLines(err error) []string {
	if err == nil {
		return nil
	}
	return []string{plainError(err)}
}
