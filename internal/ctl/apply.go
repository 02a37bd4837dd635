package ctl

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/timespec"
	"github.com/supvisors/supvisors/rpc"
)

// exitChanges is the status of apply --plan when something would change.
const exitChanges = 3

var applyFlags = append([]flag{
	{long: "set", kind: rpc.String, value: "NAME", about: "the name of the set"},
	{long: "plan", kind: rpc.Boolean, mine: true, about: "show what would change, and change nothing"},
	yesFlag,
	{
		long:  "wait",
		kind:  rpc.String,
		mine:  true,
		value: "DURATION",
		about: "wait this long for a running roll-out to end",
	},
}, rolloutFlags...)

func validateApply(in *invocation) *usageError {
	switch {
	case !in.is("follow"):
		return in.validateRolloutFlags()
	case len(in.names) > 0:
		return in.usageErrorf("takes a folder, or --back, or --follow")
	}
	return in.refuseWithFollow("back", "plan", "wait")
}

func applySet(ctx context.Context, c *control, in *invocation) error {
	if in.is("follow") {
		return c.followSet(ctx, in)
	}
	options, err := rolloutOptions(in, in.names)
	files, wait := rpc.Map{}, time.Duration(0)
	if err == nil && in.text("wait") != "" {
		wait, err = timespec.Span(in.text("wait"))
	}
	if err == nil && !in.is("back") {
		files, err = c.readSet(in.names)
	}
	if err != nil {
		c.refuse(exitInvalidArgs, "apply: %s", err)
		return nil
	}
	patience, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		err := c.applyOnce(ctx, in, options, files)
		if !isFault(err, rpc.StillRunning) || patience.Err() != nil {
			return c.refusedOps(in, err)
		}
		c.printf("waiting: %s", console.Sanitize(reason(err)))
		if err := c.awaitRollouts(patience); err != nil && (ctx.Err() != nil || patience.Err() == nil) {
			return err
		}
	}
}

// followSet shows the roll-out of the named set, or else the latest one of any set.
func (c *control) followSet(ctx context.Context, in *invocation) error {
	fleet, err := c.record(ctx, "ops.fleet")
	r := fleet.part("rollout")
	if name := in.text("set"); err == nil && name != "" && name != r.text("name") {
		r, err = c.record(ctx, "ops.rollout", rpc.Map{{Name: "set", Value: name}})
	}
	if err != nil {
		return c.refusedOps(in, err)
	}
	return c.showRollout(ctx, in, rpc.Member{Name: "set", Value: r.text("name")}, r, "done")
}

// awaitRollouts waits for the end of the roll-outs that run now.
func (c *control) awaitRollouts(ctx context.Context) error {
	fleet, err := c.record(ctx, "ops.fleet")
	if err != nil {
		return err
	}
	releases, err := c.record(ctx, "ops.releases")
	for kind, rollouts := range map[string][]record{
		"set":     {fleet.part("rollout")},
		"release": releases.structs("rollouts"),
	} {
		for _, r := range rollouts {
			if err == nil {
				_, err = c.followRollout(ctx, rpc.Member{Name: kind, Value: r.text("name")}, r, func(string) {}, nil)
			}
		}
	}
	return err
}

// readSet reads the files of a folder that belong to a set, and names the others.
func (c *control) readSet(words []string) (rpc.Map, error) {
	if len(words) == 0 {
		return nil, errors.New("takes a folder, or --back, or --follow")
	}
	entries, err := os.ReadDir(words[0])
	if err != nil {
		return nil, err
	}
	set := map[string][]byte{}
	files := rpc.Map{}
	size := int64(0)
	var others []string
	for _, e := range entries {
		path := filepath.Join(words[0], e.Name())
		if !config.IsSetFile(e.Name()) {
			others = append(others, e.Name())
			continue
		}
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		if !info.Mode().IsRegular() {
			others = append(others, e.Name())
			continue
		}
		size += info.Size()
		if size > config.MaxSetBytes {
			return nil, config.ErrSetTooLarge
		}
		set[e.Name()], err = os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		files = append(files, rpc.Member{Name: e.Name(), Value: set[e.Name()]})
	}
	if len(others) > 0 {
		fmt.Fprintf(c.errOut, "left out: %s\n", console.Sanitize(strings.Join(others, ", ")))
	}
	if err := config.CheckSet(set); err != nil {
		return nil, fmt.Errorf("%s: %w", words[0], err)
	}
	return files, nil
}

// applyOnce plans, asks, and follows the roll-out.
func (c *control) applyOnce(ctx context.Context, in *invocation, options, files rpc.Map) error {
	plan, err := c.record(ctx, "ops.plan_set", options, files)
	if err != nil {
		return err
	}
	changes := c.printSetPlan(plan)
	ends := plan.text("ends") != ""
	switch {
	case len(plan.strings("errors")) > 0:
		c.exit = exitGeneric
		return nil
	case in.is("plan"):
		if changes {
			c.exit = exitChanges
		}
		return nil
	case !plan.truth("new") && !ends:
		c.printf("all nodes have these files already")
		return nil
	}
	if agreed, err := c.agree(ctx, in, "Apply y/N? "); err != nil || !agreed {
		return err
	}
	r, err := c.record(ctx, "ops.apply", append(slices.Clip(options), rpc.Member{Name: "plan", Value: plan.text("id")}),
		files)
	if err != nil || r.number("serial") == 0 {
		return err
	}
	subject := rpc.Member{Name: "set", Value: r.text("name")}
	if !ends {
		return c.showRollout(ctx, in, subject, r, "done")
	}
	if err := c.showRollout(ctx, in, subject, r, "back"); err != nil || c.exit != exitSuccess || len(in.names) == 0 {
		return err
	}
	return c.applyOnce(ctx, in, options, files) // the user has named a set
}

// printSetPlan prints a plan, in which nodes with the same steps stand together. It reports whether anything would change.
func (c *control) printSetPlan(plan record) (changes bool) {
	for _, kind := range []string{"warning", "error"} {
		for _, line := range plan.strings(kind + "s") {
			fmt.Fprintf(c.errOut, "%s: %s\n", kind, console.Sanitize(line))
		}
	}
	if ends := plan.text("ends"); ends != "" {
		c.printf("%s, and would go back", console.Sanitize(ends))
		return true
	}
	if len(plan.strings("errors")) > 0 {
		return false
	}
	var texts []string
	alike := map[string][]record{} // nodes, by the text of their steps
	for _, node := range plan.structs("nodes") {
		var text strings.Builder
		for _, step := range node.structs("steps") {
			text.WriteString(stepLine(step) + "\n")
		}
		if alike[text.String()] == nil {
			texts = append(texts, text.String())
		}
		alike[text.String()] = append(alike[text.String()], node)
		changes = changes || text.Len() > 0
	}
	for _, text := range texts {
		c.printSteps(alike[text])
	}
	for _, line := range plan.strings("rules") {
		c.printf("rules: %s", console.Sanitize(line))
		changes = true
	}
	return changes
}

// printSteps prints the plan of nodes that have the same steps. Below a step are the old and new values on the first
// node. Its name follows a value that another node does not have.
func (c *control) printSteps(nodes []record) {
	var names []string
	var steps [][]record
	for _, node := range nodes {
		names, steps = append(names, console.Sanitize(node.text("node"))), append(steps, node.structs("steps"))
	}
	if len(steps[0]) == 0 {
		c.printf("%s: no change", strings.Join(names, ", "))
		return
	}
	c.printf("%s", strings.Join(names, ", "))
	for i, step := range steps[0] {
		c.printf("  %s", stepLine(step))
		for _, value := range step.strings("values") {
			lacksValue := func(other []record) bool { return !slices.Contains(other[i].strings("values"), value) }
			if slices.ContainsFunc(steps[1:], lacksValue) {
				c.printf("      %s (on %s)", console.Sanitize(value), names[0])
			} else {
				c.printf("      %s", console.Sanitize(value))
			}
		}
	}
}

// stepLine describes a step of a plan.
func stepLine(s record) string {
	sign := "~"
	what := s.text("action") + ": " + s.list("options")
	switch action := s.text("action"); {
	case action == "add":
		sign = "+"
		what = "new"
	case action == "remove" && s.truth("running"):
		sign = "-"
		what = "stop and remove"
	case action == "remove":
		sign = "-"
		what = "remove"
	case s.truth("stays_stopped"):
		what = strings.TrimSuffix(what, ": ") + "; stays stopped"
	}
	return fmt.Sprintf("%s %s %s", sign, pad(console.Sanitize(s.text("name")), 18), strings.TrimSuffix(what, ": "))
}
