package ctl

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/view"
	"github.com/supvisors/supvisors/rpc"
)

func showHistory(ctx context.Context, c *control, in *invocation) error {
	nodes, err := c.selectEventNodes(ctx, in)
	if err != nil || in.text("nodes") != "" && len(nodes) == 0 {
		return err
	}
	h := historyReader{c: c, in: in, namesNodes: c.namesEventNodes(in, nodes)}
	if len(nodes) > 1 && !h.namesNodes && !c.printsJSON {
		// For compatibility with scripts, each line names its node if the server has no record of its own.
		own, _ := fetch[[]ops.HistoryRecord](ctx, c, "ops.history", append(listOption("names", in.names), newestOnly))
		h.namesNodes = len(own) == 0
	}
	if in.isSet("follow") {
		return h.follow(ctx, nodes)
	}
	_, err = h.printPast(ctx, nodes)
	return c.reportBadArgument(ctx, err)
}

// selectEventNodes returns the nodes that history or crashes reads. Without --nodes, nil stands for the server.
func (c *control) selectEventNodes(ctx context.Context, in *invocation) ([]string, error) {
	if selection := in.text("nodes"); selection != "" {
		return c.reachableNodes(ctx, selection)
	}
	return c.evidenceNodes(ctx, in)
}

// namesEventNodes reports whether each line of history or crashes names its node.
func (c *control) namesEventNodes(in *invocation, nodes []string) bool {
	return in.text("nodes") != "" || c.serverNode != "" || len(nodes) > 1 && isTerminal(c.out)
}

// printEvent prints the line for a record of the history or for a crash.
func (c *control) printEvent(in *invocation, at, node, text string, namesNode bool) {
	if namesNode {
		text = node + " " + text
	}
	c.printf("%s %s", formatTime(at, in.isSet("utc")), console.Sanitize(text))
}

// nodePrefix returns the node followed by a space if --nodes was given, and otherwise "".
func (in *invocation) nodePrefix(node string) string {
	if in.text("nodes") == "" {
		return ""
	}
	return console.Sanitize(node) + " "
}

// showWhy implements the command why. It covers all nodes, unless --nodes selects some.
func showWhy(ctx context.Context, c *control, in *invocation) error {
	if nodes := in.text("nodes"); nodes != "" && nodes != "all" && c.node == "" {
		return c.runOnSelectedNodes(ctx, in)
	}
	if page, isTerminal := c.terminalPage(); isTerminal && c.showWholeApp(ctx, page, in.names[0]) {
		return nil
	}
	if explanation := c.explainTroubledApp(ctx, in.names); explanation != nil {
		c.printExplanation(*explanation)
		return nil
	}
	names, err := c.expandPatterns(ctx, familyNative, in.names)
	if c.node != "" && len(names) == 1 && c.replicas.Has(names[0]) { // A single node explains only its own processes.
		found, _ := c.requireReplicas(names[0])
		names = nil
		for _, r := range found {
			names = append(names, r.Namespec())
		}
	}
	for i, name := range names {
		if i > 0 && !c.printsJSON {
			c.printf("")
		}
		if err := c.printWhy(ctx, name); err != nil {
			return err
		}
	}
	return err
}

func (c *control) printWhy(ctx context.Context, name string) error {
	params := []any{name}
	// The additional argument makes the node answer only for itself, without querying the other nodes.
	if c.node != "" {
		params = append(params, true)
	}
	explanation, raw, err := fetchRaw[view.Explanation](ctx, c, "ops.why", params...)
	if err == nil && explanation.State == "" {
		err = rpc.NewFault(rpc.BadName, name)
	}
	if err != nil {
		return c.reportBadArgument(ctx, err)
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	if page, isTerminal := c.terminalPage(); isTerminal {
		page.Why(name, explanation, nil)
		return nil
	}
	c.printExplanation(explanation)
	return nil
}

func (c *control) printExplanation(explanation view.Explanation) {
	for line := range strings.SplitSeq(explanation.Text, "\n") {
		c.printf("%s", console.Sanitize(line))
	}
}

// explainTroubledApp returns the explanation of a whole app or named application that has problems. Otherwise, and
// for JSON, it returns nil, and the command "why" explains each process.
func (c *control) explainTroubledApp(ctx context.Context, words []string) *view.Explanation {
	if len(words) != 1 || c.node != "" || c.printsJSON {
		return nil
	}
	app := strings.TrimSuffix(words[0], ":*")
	if !c.isApp(app) && !c.isNamedApplication(words[0]) {
		return nil
	}
	explanation, err := fetch[view.Explanation](ctx, c, "ops.why", app)
	if err != nil || len(explanation.Problems) == 0 { // The calls for the processes report any error.
		return nil
	}
	return &explanation
}

// reportBadArgument prints the RPC faults for an unknown node, an unknown process and invalid parameters, and
// returns nil. It returns any other error unprinted.
func (c *control) reportBadArgument(ctx context.Context, err error) error {
	fault, ok := asFault(err)
	if !ok {
		return err
	}
	text := errorReason(err)
	node, isNode := fault.UnknownNode()
	switch {
	case isNode:
		c.sawUnknownName = true
		c.failOnStderr(exitGeneric, "%s: ERROR (no such node)", node)
		c.adviseOnScreen("To list the nodes, write: nodes")
	case fault.Code == rpc.BadName:
		// If the name is a group, the daemon appends a hint after a semicolon.
		name, _ := ops.CutHint(text)
		c.failUnknownName(exitGeneric, "%s: ERROR (no such process)%s", name, strings.TrimPrefix(text, name))
	case fault.Code == rpc.IncorrectParameters:
		if !c.reportOldDaemon(ctx, err) {
			c.failOnStderr(exitInvalidArgs, "%s", fault.Text)
		}
	default:
		return err
	}
	return nil
}

// printJSON prints a value as one line of JSON. Records keep all fields that the server has sent.
func (c *control) printJSON(value any) error {
	switch records := value.(type) {
	case record:
		value = rpc.Map(records)
	case []record:
		all := make([]any, len(records))
		for i, r := range records {
			all[i] = rpc.Map(r)
		}
		value = all
	}
	line, err := rpc.AppendJSON(nil, value)
	if err == nil {
		_, err = c.out.Write(append(line, '\n'))
	}
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	return err
}

// formatTime formats an RFC 3339 timestamp for display, in local time or UTC. It returns an invalid timestamp
// unchanged.
func formatTime(text string, utc bool) string {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return text
	}
	if utc {
		return t.UTC().Format("2006-01-02 15:04:05Z")
	}
	return t.Local().Format("2006-01-02 15:04:05")
}

func toAnySlice(list []string) []any {
	all := make([]any, len(list))
	for i, name := range list {
		all[i] = name
	}
	return all
}
