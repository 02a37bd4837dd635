package ctl

import (
	"context"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/view"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// This file has the advice about programs that do not start, differ from their files, or are on other nodes. It ignores
// the errors of its calls, which only mean that there is no advice.

// maxAdvisedNames limits the names for which one command asks the daemon for advice.
const maxAdvisedNames = 5

// firstNames returns the first distinct names of a list, in sorted order.
func firstNames(names []string) []string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	return names[:min(len(names), maxAdvisedNames)]
}

// adviseOnConfig prints the unloaded changes and the mistakes in the sections that a command has started or updated.
func (c *control) adviseOnConfig(ctx context.Context, in *invocation) {
	names := c.advice.updatedGroups
	if in.verb == ops.Start || in.verb == ops.Restart {
		names = in.names
	}
	var printed []ops.ConfigNote
	for _, name := range firstNames(names) {
		if c.reviewedNames[name] {
			continue
		}
		for _, note := range c.fetchConfigNotes(ctx, in, name) {
			if !slices.Contains(printed, note) {
				c.advisef("%s", c.formatConfigNote(note))
				printed = append(printed, note)
			}
		}
	}
}

// formatConfigNote is like ConfigNote.String, but the suggested command connects to the same cluster as the current
// command.
func (c *control) formatConfigNote(note ops.ConfigNote) string {
	if note.Command == "" {
		return note.Text
	}
	return note.Text + "; run " + view.InContext(note.Command, c.suggestedContext())
}

// fetchConfigNotes returns the notes about a name in the files of the nodes that a command concerns.
func (c *control) fetchConfigNotes(ctx context.Context, in *invocation, name string) []ops.ConfigNote {
	nodes := in.text("nodes")
	if nodes == "" && c.serverNode != "" {
		nodes = "all"
	}
	if nodes == "" {
		local, _ := fetch[view.Explanation](ctx, c, "ops.why", name, true)
		return local.Notes
	}
	byNode := map[string][]ops.ConfigNote{}
	for _, response := range c.surveyNodes(ctx, nodes, "ops.why", []any{name, true}) {
		local, _ := decodeResult[view.Explanation]("ops.why", response.Value)
		byNode[response.Node] = local.Notes
	}
	return ops.MergeConfigNotes(byNode)
}

// surveyNodes passes its arguments to ops.on, and gives up early if a node hangs.
func (c *control) surveyNodes(ctx context.Context, args ...any) []ops.NodeAnswer {
	ctx, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	responses, _ := fetch[[]ops.NodeAnswer](ctx, c, "ops.on", args...)
	return slices.DeleteFunc(responses, func(a ops.NodeAnswer) bool { return a.Error != "" })
}

// canExplain reports whether the server has the command why for a name. Supervisor lacks it.
func (c *control) canExplain(ctx context.Context, name string) bool {
	local, err := fetch[view.Explanation](ctx, c, "ops.why", name, true)
	return err == nil && local.Name != ""
}

// isFailedStart reports whether a start has ended with a code whose cause the command why can show.
func isFailedStart(code int) bool {
	return slices.Contains([]int{
		rpc.NoFile, rpc.NotExecutable, rpc.SpawnError, rpc.AbnormalTermination, rpc.Failed, rpc.Disabled,
		rpc.NotRunning, ops.StatusIncomplete,
	}, code)
}

// adviseWhy points to the command why after a failed start.
func (c *control) adviseWhy(ctx context.Context, in *invocation) {
	names := firstNames(c.advice.failedStarts)
	if len(names) == 0 || !c.canExplain(ctx, names[0]) {
		return
	}
	_, kind := in.splitNameArguments()
	for _, name := range names {
		if kind == argGroup {
			name += ":*"
		}
		command := view.InContext("supervisorctl why "+shellword.Quote(name), c.suggestedContext())
		c.advisef("To see the cause, run: %s", command)
	}
}

// explainUnloadedName prints what the files say about a name that the daemon has not loaded, or else the other nodes
// that have the name. It reports whether it has printed anything.
func (c *control) explainUnloadedName(ctx context.Context, in *invocation, name string) bool {
	c.reviewedNames[name] = true
	notes := c.fetchConfigNotes(ctx, in, name)
	for _, note := range notes {
		c.suggest(in.command, c.formatConfigNote(note))
	}
	return len(notes) > 0 || c.adviseOtherNodes(ctx, in, name)
}

// adviseOtherNodes names the nodes that have a process or a group, and reports whether there are any.
func (c *control) adviseOtherNodes(ctx context.Context, in *invocation, name string) bool {
	takesNodes := slices.ContainsFunc(in.flags, func(f flag) bool { return f.long == nodesFlag.long })
	if c.hidesAdvice || !takesNodes || in.family == familySupvisors || !c.canExplain(ctx, name) {
		return false
	}
	const method = "supervisor.getAllProcessInfo"
	isNamed := func(p operation.ProcessName) bool { return p.Group == name || operation.Selects(name, p.Namespec()) }
	var nodes []string
	for _, response := range c.surveyNodes(ctx, "all", method) {
		processes, _ := decodeResult[[]operation.ProcessName](method, response.Value)
		if slices.ContainsFunc(processes, isNamed) {
			nodes = append(nodes, response.Node)
		}
	}
	if len(nodes) > 0 {
		c.advisef("%s: it is configured on %s; use --nodes %s", name, strings.Join(nodes, ", "),
			shellword.Quote(nodes[0]))
	}
	return len(nodes) > 0
}

// adviseOnUndefinedName is the advice for a name that is in no file of the server, and is close to no other name.
func (c *control) adviseOnUndefinedName(ctx context.Context, name string) {
	if isTerminal(c.out) && c.cluster() == nil && c.canExplain(ctx, name) {
		c.advisef("%s: the daemon's files have no such program. status lists the names; "+
			"a new file must match files= in [include]", name)
	}
}

// adviseOnEmptyLog points to the other stream and to buffering if tail has shown an empty screen.
func (c *control) adviseOnEmptyLog(name, channel string) {
	if c.emptyLogs > 0 && channel == "stdout" {
		c.adviseOnScreen("%s has no output on stdout. To see its errors, write: tail %[1]s stderr", name)
		c.adviseOnScreen("The program may also buffer its output. For Python, write python3 -u in its command.")
	}
}
