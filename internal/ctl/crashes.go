package ctl

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func showCrashes(ctx context.Context, c *control, in *invocation) error {
	nodes, err := c.selectEventNodes(ctx, in)
	if err != nil || in.text("nodes") != "" && len(nodes) == 0 {
		return err
	}
	reports, raw, err := c.fetchCrashes(ctx, in.names, nodes)
	if err != nil {
		return c.reportBadArgument(ctx, err)
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	for _, r := range reports {
		c.printEvent(in, r.Time, r.Node, r.Text, c.namesEventNodes(in, nodes))
	}
	return nil
}

// fetchCrashes returns the crashes of the named processes on some nodes, newest first.
func (c *control) fetchCrashes(ctx context.Context, names, nodes []string) (_ []ops.CrashReport, raw any, err error) {
	options := append(listOption("names", names), listOption("nodes", nodes)...)
	return fetchRaw[[]ops.CrashReport](ctx, c, "ops.crashes", options)
}

func showCrash(ctx context.Context, c *control, in *invocation) error {
	if in.text("nodes") != "" && c.node == "" {
		return c.runOnSelectedNodes(ctx, in)
	}
	number := 1
	if len(in.names) == 2 {
		var err error
		number, err = strconv.Atoi(in.names[1])
		if err != nil || number < 1 {
			c.failOnStderr(exitInvalidArgs, "crash: %q is not the number of a crash: use 1 for the newest, "+
				"2 for the one before", in.names[1])
			return nil
		}
	}
	if c.node != "" {
		return c.showCrashOnNode(ctx, in, number)
	}
	nodes, err := c.evidenceNodes(ctx, in)
	if err != nil {
		return err
	}
	word := in.names[0]
	if c.isNamedApplication(word) || !operation.IsPattern(word) && c.replicas.Has(c.replicas.ExpandApps(in.names)[0]) {
		return c.showClusterCrash(ctx, in, word, nodes, number)
	}
	if c.serverNode != "" {
		return c.showCrashInContext(ctx, in, nodes, number)
	}
	names, err := c.selectCrashed(ctx, word, nodes)
	for _, name := range names {
		if err := c.showClusterCrash(ctx, in, name, nodes, number); err != nil {
			return err
		}
	}
	return err
}

// showCrashOnNode implements the command crash for the one node that c addresses.
func (c *control) showCrashOnNode(ctx context.Context, in *invocation, number int) error {
	c.replicas = nil // A pattern selects only processes of the addressed node, which has their reports.
	names, err := c.expandPatterns(ctx, familyNative, in.names[:1])
	for _, name := range names {
		if err := c.fetchAndPrintCrash(ctx, name, number, in.isSet("utc")); err != nil {
			return err
		}
	}
	return err
}

// selectCrashed returns the processes for which the command crash prints a report each. A pattern or a group selects
// among the processes of the server, and among those that have crashed on any of the nodes.
func (c *control) selectCrashed(ctx context.Context, word string, nodes []string) ([]string, error) {
	if !operation.IsPattern(word) && !process.ParseNamespec(word).WholeGroup() {
		return []string{word}, nil
	}
	infos, err := c.allProcesses(ctx)
	if err != nil {
		return nil, err
	}
	reports, _, err := c.fetchCrashes(ctx, []string{word}, nodes)
	if err != nil {
		return nil, c.reportBadArgument(ctx, err)
	}
	var known []string
	for _, info := range infos {
		known = append(known, info.namespec())
	}
	for _, r := range reports {
		known = append(known, r.Name)
	}
	slices.Sort(known)
	return operation.SelectNames(slices.Compact(known), []string{word}), nil
}

// showCrashInContext implements the command crash for a saved login. In that mode, each line of output begins with its
// node. The crashes of a managed process are numbered across all nodes. For other processes, each node prints its own
// report.
func (c *control) showCrashInContext(ctx context.Context, in *invocation, nodes []string, number int) error {
	name := in.names[0]
	reports, _, err := c.fetchCrashes(ctx, in.names[:1], nodes)
	if err == nil && len(reports) > 0 {
		namesSeveral := reports[0].Name != process.ParseNamespec(name).String() // It may be a removed app.
		if namesSeveral && !operation.IsPattern(name) {
			return c.showClusterCrash(ctx, in, name, nodes, number)
		}
		// A node without a report would print an error.
		nodes = nodesOf(reports, func(r ops.CrashReport) string { return r.Node })
	}
	if _, isManaged := c.fetchLocations(ctx).Find(name); isManaged && number <= len(reports) {
		node := reports[number-1].Node
		ofNode := slices.DeleteFunc(reports[:number], func(r ops.CrashReport) bool { return r.Node != node })
		nodes, in.names = []string{node}, []string{name, strconv.Itoa(len(ofNode))}
	}
	return c.runOnNodes(ctx, in, nodes, len(nodes) > 1)
}

// showClusterCrash prints one crash of the processes that a name selects. It counts the crashes on all the given nodes.
func (c *control) showClusterCrash(ctx context.Context, in *invocation, name string, nodes []string, number int) error {
	switch reports, raw, err := c.fetchCrashes(ctx, []string{name}, nodes); {
	case err != nil:
		return c.reportBadArgument(ctx, err)
	case number > len(reports):
		if c.isNamedApplication(name) {
			name = process.ParseNamespec(name).Group
		}
		c.failUnknownName(exitGeneric, "%s: ERROR (no such crash report)", name)
	case c.printsJSON:
		return c.printJSON(rawItems(raw)[number-1])
	default:
		c.printCrash(reports[number-1], in.isSet("utc"))
	}
	return nil
}

func (c *control) fetchAndPrintCrash(ctx context.Context, name string, number int, utc bool) error {
	r, raw, err := fetchRaw[ops.CrashReport](ctx, c, "ops.crash", name, number)
	if isFault(err, rpc.NoFile) {
		c.failUnknownName(exitGeneric, "%s: ERROR (no such crash report)", name)
		return nil
	}
	if err != nil {
		return c.reportBadArgument(ctx, err)
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	c.printCrash(r, utc)
	return nil
}

func (c *control) printCrash(r ops.CrashReport, utc bool) {
	c.printf("%s %s", formatTime(r.Time, utc), console.Sanitize(r.Text))
	memory := ""
	if r.Memory > 0 {
		memory = fmt.Sprintf(", at most %.1f MB of memory", r.Memory/(1<<20))
	}
	c.printf("pid %d on %s, %.2f s of CPU%s", r.PID, console.Sanitize(r.Node), r.CPU, memory)
	if core := r.Core; core != "" {
		c.printf("its core dump is in %s", console.Sanitize(core))
	}
	if len(r.Output) > 0 {
		c.printf("its last lines:")
		margin := "    "
		if c.isMCPCall {
			margin = "  | "
		}
		for _, line := range r.Output {
			c.printf("%s%s", margin, console.Sanitize(line))
		}
	}
	if around := r.Around; len(around) > 0 {
		c.printf("what happened in the minute before and after:")
		for _, event := range around {
			c.printf("    %s %s", formatTime(event.Time, utc), console.Sanitize(event.Text))
		}
	}
}
