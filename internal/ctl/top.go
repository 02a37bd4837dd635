package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/top"
	"github.com/supvisors/supvisors/internal/ctl/view"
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
		return c.reportBadArgument(ctx, err)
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
func withoutIdleCopies(list []statusRow, managed operation.Locations) []statusRow {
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
func (b topBackend) Stop(p top.Process) []string { return b.act(ops.Stop, p) }

// Restart implements top.Backend.
func (b topBackend) Restart(p top.Process) []string { return b.act(ops.Restart, p) }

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

// act runs an operation on the process of one row, and returns the failures.
func (b topBackend) act(verb ops.Verb, p top.Process) (lines []string) {
	request := ops.Request{Names: []string{operation.Literal(p.Name)}, Nodes: []string{p.Node}, IsLocal: true}
	err := operate(b.ctx, b.control.forNode(""), verb, request, func(e ops.Event) error {
		switch {
		case e.Kind == ops.EventRejected && verb == ops.Restart:
			lines = append(lines, e.Name+" was not restarted: "+e.Text)
		case e.IsFailure(), e.Kind == ops.EventWarning, verb == ops.Stop && e.Status == rpc.NotRunning:
			lines = append(lines, e.Text)
		}
		return nil
	})
	return append(lines, errorLines(err)...)
}

// Explain implements top.Backend.
func (b topBackend) Explain(p top.Process) []string {
	explanation, err := fetch[view.Explanation](b.ctx, b.control.forNode(p.Node), "ops.why", p.Name)
	if err != nil {
		return errorLines(err)
	}
	return strings.Split(explanation.Text, "\n")
}

// errorLines returns the lines that the top view shows for err, or nil if err is nil.
func errorLines(err error) []string {
	if err == nil {
		return nil
	}
	return []string{plainError(err)}
}
