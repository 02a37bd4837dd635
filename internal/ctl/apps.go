package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// showApps prints the applications with replicas. The exit status is 1 if one of them is degraded.
func showApps(ctx context.Context, c *control, in *invocation) error {
	apps, err := c.callRecords(ctx, "ops.apps", listOption("names", in.names))
	if err != nil {
		return c.reportPlainly(in, err)
	}
	for _, app := range apps {
		if app.text("state") == "degraded" {
			c.exitStatus = exitGeneric
		}
	}
	if c.printsJSON {
		return c.printJSON(apps)
	}
	programs, err := c.fetchReplicas(ctx, in.names)
	if err != nil {
		return c.reportPlainly(in, err)
	}
	if page, isTerminal := c.terminalPage(); isTerminal {
		described, err := c.describeApps(ctx, apps, programs)
		if err == nil {
			page.Apps(described)
		}
		return err
	}
	if len(apps) == 0 {
		c.notef("No program has the option replicas. To deploy an app, run supervisorctl init and " +
			"supervisorctl deploy in the folder of its code.")
	}
	details := map[string]operation.Program{}
	for _, p := range programs {
		details[p.Namespec()] = p
	}
	for _, app := range apps {
		c.printApp(app, details)
	}
	return nil
}

// printApp prints an element of the result of ops.apps. details has the programs by their names.
func (c *control) printApp(app record, details map[string]operation.Program) {
	name := app.text("name")
	title := name + ": " + app.text("state")
	if version := app.number("version"); version != 0 {
		title += fmt.Sprintf(", version %d", version) + commitOf(app).Suffix()
	}
	c.printf("%s", console.Sanitize(title))
	for _, program := range app.structs("programs") {
		summary := fmt.Sprintf("%d of %d running", program.number("running"), program.number("desired"))
		if unhealthy := program.number("unhealthy"); unhealthy > 0 {
			summary += fmt.Sprintf(", %d unhealthy", unhealthy)
		}
		switch p := details[shortName(name, program.text("name"))]; {
		case p.IsJob:
			summary = "job"
		case p.IsUneven:
			summary += "; the spread is uneven: run supervisorctl rebalance " + name
		}
		c.printf("  %s", console.Sanitize(program.text("name")+": "+summary))
		c.printTraffic(program)
		var rows [][]string
		for _, r := range program.structs("replicas") {
			rows = append(rows, replicaCells(r, app.number("version")))
		}
		c.printColumns(rows)
	}
	for _, p := range app.structs("problems") {
		c.printProblem("  ", decodeProblem(p).LinesWithNode())
	}
	if unknown := app.strings("unknown"); len(unknown) > 0 {
		c.printf("  %s", console.Sanitize(ops.UnknownLine(unknown)))
	}
}

// printTraffic prints the URLs of a program and its recent requests, if it has a domain.
func (c *control) printTraffic(program record) {
	domains := program.structs("domains")
	for _, d := range domains {
		line := d.text("url")
		if problem := d.text("problem"); problem != "" {
			line += " (" + problem + ")"
		}
		c.printf("    %s", console.Sanitize(line))
	}
	if len(domains) > 0 {
		c.printf("    %s", console.Sanitize(program.nested("traffic").text("summary")))
	}
}

func replicaCells(r record, appVersion int) []string {
	var facts []string
	if r.boolean("spare") {
		facts = append(facts, "spare")
	}
	for _, key := range []string{"pid", "port"} {
		if r.number(key) != 0 {
			facts = append(facts, key+" "+r.text(key))
		}
	}
	if r.number("version") != appVersion {
		facts = append(facts, "version "+r.text("version"))
	}
	if reason := r.text("reason"); reason != "" {
		facts = append(facts, reason)
	}
	return []string{"    " + r.text("name"), cmp.Or(r.text("node"), "-"), r.text("state"), strings.Join(facts, ", ")}
}

func scale(ctx context.Context, c *control, in *invocation) error {
	programs, err := c.callRecords(ctx, "ops.scale", listOption("counts", in.names))
	if err != nil {
		return c.reportPlainly(in, err)
	}
	if c.printsJSON {
		return c.printJSON(programs)
	}
	for _, p := range programs {
		c.printf("%s: scaled from %d to %d", console.Sanitize(p.text("name")), p.number("before"), p.number("count"))
	}
	return nil
}

func rebalance(ctx context.Context, c *control, in *invocation) error {
	moves, err := c.callRecords(ctx, "ops.rebalance", listOption("names", in.names))
	if err != nil {
		return c.reportPlainly(in, err)
	}
	if c.printsJSON {
		return c.printJSON(moves)
	}
	if len(moves) == 0 {
		c.printf("No replica needs to move.")
	}
	for _, move := range moves {
		c.printf("%s", console.Sanitize(move.text("name")+": moved from "+move.text("from")+" to "+move.text("to")))
	}
	return nil
}

// listOption returns the options of an ops method with one member, which is an array.
func listOption(name string, values []string) rpc.Map {
	return rpc.Map{{Name: name, Value: toAnySlice(values)}}
}

// reportPlainly prints the error of a command on standard error, without Python's exception format. It returns the
// errors that the shell must handle: a missing login and Ctrl-C.
func (c *control) reportPlainly(in *invocation, err error) error {
	status, text := exitGeneric, errorReason(err)
	if failoverStatus, failoverText := explainFailover(err); failoverText != "" {
		status, text = failoverStatus, failoverText
	}
	network, isNetwork := errors.AsType[*net.OpError](err)
	switch explained := c.endpoint().ExplainError(err); {
	case isUnauthorized(err), errors.Is(err, context.Canceled):
		return err
	case isFault(err, rpc.UnknownMethod):
		status = exitUnimplemented
		text = "the daemon does not have this command: upgrade it"
	case isFault(err, rpc.IncorrectParameters):
		status = exitInvalidArgs
	case explained != "":
		text = explained
	case isNetwork && network.Op == "dial":
		c.isUnreachable = true
		status = exitStatusUnknown
		text = fmt.Sprintf("cannot reach the daemon at %s: %s", c.redactedServer(), network.Err)
	}
	c.failOnStderr(status, "%s: %s", in.name, text)
	return nil
}
