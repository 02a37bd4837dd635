package ctl

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// reloadAction marks a plan step for options that take effect only after a reload of the daemon, not after an
// update.
const reloadAction = "reload"

// reportUnapplied lists the changed options that the daemon has read, but that take effect only after a reload. It
// fails for a section that the daemon could not apply. It prints nothing for the original Supervisor.
func (c *control) reportUnapplied(ctx context.Context) {
	steps, err := c.callRecords(ctx, "ops.plan", rpc.Map{{Name: "loaded", Value: true}})
	if err != nil {
		return
	}
	for _, s := range steps {
		if problem, _ := s.value("problem").(string); problem != "" {
			c.fail(exitGeneric, "ERROR: %s", console.Sanitize(s.text("name")+" is not applied: "+problem))
		}
		if s.text("action") == reloadAction {
			c.advisef("%s %s is not applied yet: it takes effect after supervisorctl reload",
				s.text("name"), s.joined("options"))
			if slices.Contains(s.strings("options"), "core_identifiers") {
				c.advisef("the voters of QUORUM need no reload: they follow core_identifiers " +
					"once every node has run reread")
			}
		}
	}
}

// showPlan implements the command plan. It exits with 2 if an update would stop a running process, and with 1
// if the configuration has errors.
func showPlan(ctx context.Context, c *control, in *invocation) error {
	options := rpc.Map{}
	if len(in.names) > 0 {
		path, err := filepath.Abs(in.names[0])
		if err != nil {
			return err
		}
		options = rpc.Map{{Name: "file", Value: path}}
	}
	steps, err := c.fetchPlan(ctx, in.text("nodes"), options)
	if err != nil {
		return err
	}
	for _, s := range steps {
		if s.boolean("running") && c.exitStatus == exitSuccess {
			c.exitStatus = exitInvalidArgs
		}
	}
	if c.printsJSON {
		return c.printJSON(steps)
	}
	if len(steps) == 0 && c.exitStatus == exitSuccess {
		c.printf("nothing would change")
	}
	for _, s := range steps {
		line := s.text("action") + " " + s.text("name")
		if s.text("action") == reloadAction {
			line = "after a " + line
		}
		line = in.nodePrefix(s) + line
		if s.boolean("running") {
			line += ", which runs"
		}
		if options := s.joined("options"); options != "" {
			line += ": " + options
		}
		c.printf("%s", console.Sanitize(line))
	}
	return nil
}

// fetchPlan returns the planned steps of the server, or of the given nodes. It prints an error for each node
// that cannot make a plan, for example because its configuration is invalid.
func (c *control) fetchPlan(ctx context.Context, nodes string, options rpc.Map) (steps []record, err error) {
	refuse := func(where, text string) {
		c.exitStatus = exitGeneric
		c.failed = true
		for line := range strings.Lines(strings.TrimPrefix(text, "CANT_REREAD: ")) {
			fmt.Fprintf(c.errOut, "%sERROR: %s\n", where, console.Sanitize(strings.TrimSpace(line)))
		}
	}
	if nodes == "" {
		steps, err = c.callRecords(ctx, "ops.plan", options)
		if fault, ok := asFault(err); ok {
			refuse("", fault.Text)
			err = nil
		}
		return steps, err
	}
	responses, err := c.callRecords(ctx, "ops.on", nodes, "ops.plan", []any{options})
	if err != nil {
		return nil, c.reportBadArgument(err)
	}
	for _, a := range responses {
		if text := a.text("error"); text != "" {
			refuse(a.text("node")+" ", text)
			continue
		}
		steps = append(steps, a.structs("value")...)
	}
	return steps, nil
}
