package ctl

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// reloadAction marks a plan step for options that take effect only after a reload of the daemon, not after an
// update.
const reloadAction = "reload"

// reportUnapplied lists the changed options that the daemon has read, but that take effect only after a reload. It
// fails for a section that the daemon could not apply. It prints nothing for the original Supervisor.
func (c *control) reportUnapplied(ctx context.Context) {
	steps, err := fetch[[]ops.PlanStep](ctx, c, "ops.plan", rpc.Map{{Name: "loaded", Value: true}})
	if err != nil {
		return
	}
	for _, s := range steps {
		if s.Problem != "" {
			c.fail(exitGeneric, "ERROR: %s", console.Sanitize(s.Name+" is not applied: "+s.Problem))
		}
		if s.Action == reloadAction {
			c.advisef("%s %s is not applied yet: it takes effect after supervisorctl reload",
				s.Name, strings.Join(s.Options, ", "))
			if slices.Contains(s.Options, "core_identifiers") {
				c.advisef("the voters need no reload: they follow core_identifiers " +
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
	raw, err := c.fetchPlan(ctx, in.text("nodes"), options)
	if err != nil {
		return err
	}
	steps, err := decodeResult[[]ops.PlanStep]("ops.plan", raw)
	if err != nil {
		return err
	}
	for _, s := range steps {
		if s.Running && c.exitStatus == exitSuccess {
			c.exitStatus = exitInvalidArgs
		}
	}
	if c.printsJSON {
		return c.printJSON(raw)
	}
	if len(steps) == 0 && c.exitStatus == exitSuccess {
		c.printf("nothing would change")
	}
	for _, s := range steps {
		line := s.Action + " " + s.Name
		if s.Action == reloadAction {
			line = "after a " + line
		}
		line = in.nodePrefix(s.Node) + line
		if s.Running {
			line += ", which runs"
		}
		if options := strings.Join(s.Options, ", "); options != "" {
			line += ": " + options
		}
		c.printf("%s", console.Sanitize(line))
	}
	return nil
}

// fetchPlan returns the raw steps of the server, or of the given nodes. It prints an error for each node
// that cannot make a plan, for example because its configuration is invalid.
func (c *control) fetchPlan(ctx context.Context, nodes string, options rpc.Map) (steps []any, err error) {
	refuse := func(where, text string) {
		c.exitStatus = exitGeneric
		c.failed = true
		for line := range strings.Lines(strings.TrimPrefix(text, "CANT_REREAD: ")) {
			fmt.Fprintf(c.errOut, "%sERROR: %s\n", where, console.Sanitize(strings.TrimSpace(line)))
		}
	}
	if nodes == "" {
		err = c.call(ctx, "ops.plan", &steps, options)
		if fault, ok := asFault(err); ok && fault.Code != rpc.UnknownMethod {
			refuse("", fault.Text)
			err = nil
		}
		return steps, err
	}
	responses, err := fetch[[]ops.NodeAnswer](ctx, c, "ops.on", nodes, "ops.plan", []any{options})
	if err != nil {
		return nil, c.reportBadArgument(ctx, err)
	}
	for _, a := range responses {
		if text := a.Error; text != "" {
			refuse(a.Node+" ", text)
			continue
		}
		steps = append(steps, rawItems(a.Value)...)
	}
	return steps, nil
}
