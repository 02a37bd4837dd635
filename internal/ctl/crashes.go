package ctl

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func showCrashes(ctx context.Context, c *control, in *invocation) error {
	members, ok, err := c.narrowToReachable(ctx, in.rpcOptions)
	if !ok {
		return err
	}
	nodes, err := c.nodesWithPast(ctx, in, in.names)
	if err != nil {
		return err
	}
	if len(nodes) > 0 {
		members = append(listOption("nodes", nodes), members...)
	}
	reports, raw, err := fetchRaw[[]ops.CrashReport](ctx, c, "ops.crashes",
		append(rpc.Map{{Name: "names", Value: toAnySlice(in.names)}}, members...))
	if err != nil {
		return c.reportBadArgument(err)
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	for _, r := range reports {
		c.printEvent(in, r.Time, r.Node, r.Text)
	}
	return nil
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
	if c.node == "" && c.serverNode != "" {
		return c.showCrashInContext(ctx, in, number)
	}
	if name := in.names[0]; name != "all" && !operation.IsPattern(name) {
		nodes, err := c.nodesWithPast(ctx, in, in.names[:1])
		if err != nil {
			return err
		}
		if len(nodes) > 0 {
			return c.showReplicaCrash(ctx, in, nodes, number)
		}
	}
	c.replicas = nil // A pattern selects only processes of the addressed node, which has their reports.
	names, err := c.expandPatterns(ctx, familyNative, in.names[:1])
	for _, name := range names {
		if err := c.fetchAndPrintCrash(ctx, name, number, in.isSet("utc")); err != nil {
			return err
		}
	}
	return err
}

// showCrashInContext implements the command crash for all nodes. The crashes of replicas are counted across the nodes.
// For a pattern or another process, each node prints its own report.
func (c *control) showCrashInContext(ctx context.Context, in *invocation, number int) error {
	nodes, err := c.respondingNodes(ctx)
	if err != nil {
		return err
	}
	name := in.names[0]
	reports, err := fetch[[]ops.CrashReport](ctx, c, "ops.crashes",
		append(listOption("names", in.names[:1]), listOption("nodes", nodes)...))
	isOfReplicas := c.replicas.Has(c.replicas.ExpandApps(in.names)[0])
	if err == nil && len(reports) > 0 {
		// A node without a report would print an error.
		nodes = nodesOf(reports, func(r ops.CrashReport) string { return r.Node })
		isOfReplicas = isOfReplicas || reports[0].Name != process.ParseNamespec(name).String()
	}
	if isOfReplicas && !operation.IsPattern(name) {
		return c.showReplicaCrash(ctx, in, nodes, number)
	}
	in.set(&nodesFlag, strings.Join(nodes, ","))
	return c.runOnSelectedNodes(ctx, in)
}

// showReplicaCrash prints one crash of a replica, a program or an app. It counts the crashes on all the given nodes.
func (c *control) showReplicaCrash(ctx context.Context, in *invocation, nodes []string, number int) error {
	options := append(listOption("names", in.names[:1]), listOption("nodes", nodes)...)
	switch reports, raw, err := fetchRaw[[]ops.CrashReport](ctx, c, "ops.crashes", options); {
	case err != nil:
		return c.reportBadArgument(err)
	case number > len(reports):
		c.failUnknownName(exitGeneric, "%s: ERROR (no such crash report)", in.names[0])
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
		return c.reportBadArgument(err)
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
