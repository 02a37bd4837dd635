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

// reloadAction is the action of options that an update does not apply.
const reloadAction = "reload"

// tellWaiting names the options that were changed, as far as the daemon has read them, and hold after a restart of it. Other servers than ours know none.
func (c *control) tellWaiting(ctx context.Context) {
	steps, err := c.records(ctx, "ops.plan", rpc.Map{{Name: "loaded", Value: true}})
	if err != nil {
		return
	}
	for _, s := range steps {
		if s.text("action") == reloadAction {
			fmt.Fprintf(c.errOut, "%s is not applied yet: it holds after supervisorctl reload\n",
				console.Sanitize(s.text("name")+" "+s.list("options")))
			if slices.Contains(s.strings("options"), "core_identifiers") {
				fmt.Fprintln(c.errOut, "the voters of QUORUM need no reload: they follow core_identifiers "+
					"once every node has run reread")
			}
		}
	}
}

// plan ends with 2 when something would be stopped that runs, and with 1 for a file with errors.
func plan(ctx context.Context, c *control, in *invocation) error {
	options := rpc.Map{}
	if len(in.names) > 0 {
		path, err := filepath.Abs(in.names[0])
		if err != nil {
			return err
		}
		options = rpc.Map{{Name: "file", Value: path}}
	}
	steps, err := c.planned(ctx, in.text("nodes"), options)
	if err != nil {
		return err
	}
	for _, s := range steps {
		if s.truth("running") && c.exit == exitSuccess {
			c.exit = exitInvalidArgs
		}
	}
	if c.data {
		return c.printJSON(steps)
	}
	if len(steps) == 0 && c.exit == exitSuccess {
		c.printf("nothing would change")
	}
	for _, s := range steps {
		line := s.text("action") + " " + s.text("name")
		if s.text("action") == reloadAction {
			line = "after a " + line
		}
		line = in.nodeOf(s) + line
		if s.truth("running") {
			line += ", which runs"
		}
		if options := s.list("options"); options != "" {
			line += ": " + options
		}
		c.printf("%s", console.Sanitize(line))
	}
	return nil
}

// planned asks the daemon, or some nodes. What one cannot tell, as the file has errors, is named.
func (c *control) planned(ctx context.Context, nodes string, options rpc.Map) (steps []record, err error) {
	refuse := func(where, text string) {
		c.exit = exitGeneric
		c.failed = true
		for line := range strings.Lines(strings.TrimPrefix(text, "CANT_REREAD: ")) {
			fmt.Fprintf(c.errOut, "%sERROR: %s\n", where, console.Sanitize(strings.TrimSpace(line)))
		}
	}
	if nodes == "" {
		steps, err = c.records(ctx, "ops.plan", options)
		if fault, ok := asFault(err); ok {
			refuse("", fault.Text)
			err = nil
		}
		return steps, err
	}
	answers, err := c.records(ctx, "ops.on", nodes, "ops.plan", []any{options})
	if err != nil {
		return nil, c.complain(err)
	}
	for _, a := range answers {
		if text := a.text("error"); text != "" {
			refuse(a.text("node")+" ", text)
			continue
		}
		steps = append(steps, a.structs("value")...)
	}
	return steps, nil
}
