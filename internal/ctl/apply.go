package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// exitChanges is the exit status of apply and deploy with --plan if something would change.
const exitChanges = 3

var applyFlags = append([]flag{
	{long: "set", kind: rpc.String, placeholder: "NAME", description: "the name of the configuration set"},
	{long: "force", kind: rpc.Boolean, description: "run prepare_once although another one may still be running"},
	planFlag,
	outputFlag,
	yesFlag,
	waitFlag,
}, rolloutFlags...)

func validateApply(in *invocation) *usageError {
	switch {
	case in.text("output") != "" && !in.isSet("plan"):
		return in.usageErrorf("-o json needs --plan")
	case !in.isSet("follow"):
		return in.validateRolloutFlags()
	case len(in.names) > 0:
		return in.usageErrorf("requires exactly one of a folder, --back and --follow")
	}
	return in.rejectWithFollow("back", "force", "plan", "wait")
}

func applySet(ctx context.Context, c *control, in *invocation) error {
	if in.isSet("follow") {
		return c.followSet(ctx, in)
	}
	options, err := rolloutOptions(in, in.names)
	files, wait := rpc.Map{}, time.Duration(0)
	if err == nil {
		wait, err = in.waitTime()
	}
	if err == nil && !in.isSet("back") {
		files, err = c.readSet(in.names, in.text("set"))
	}
	if err != nil {
		c.failOnStderr(exitInvalidArgs, "apply: %s", err)
		return nil
	}
	waitCtx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		err := c.applyOnce(ctx, in, options, files)
		if !isFault(err, rpc.StillRunning) || waitCtx.Err() != nil {
			return err
		}
		c.printDiagnostic("waiting: %s", console.Sanitize(errorReason(err)))
		if err := c.awaitRollouts(waitCtx); err != nil && (ctx.Err() != nil || waitCtx.Err() == nil) {
			return err
		}
	}
}

// followSet prints the roll-out of the configuration set that --set names, or else the latest roll-out of any
// set.
func (c *control) followSet(ctx context.Context, in *invocation) error {
	fleet, err := fetch[ops.FleetStatus](ctx, c, "ops.fleet")
	r := fleet.Rollout
	if name := in.text("set"); err == nil && name != "" && name != r.Name {
		r, err = fetch[ops.Rollout](ctx, c, "ops.rollout", rpc.Map{{Name: "set", Value: name}})
	}
	if err != nil {
		return err
	}
	return c.showRollout(ctx, r, showOptions{
		subject: rpc.Member{Name: "set", Value: r.Name},
		onInUse: func() { c.reportRulesProblems(ctx) },
	})
}

// awaitRollouts waits until the running roll-outs of configuration sets and releases have ended.
func (c *control) awaitRollouts(ctx context.Context) error {
	fleet, err := fetch[ops.FleetStatus](ctx, c, "ops.fleet")
	if err != nil {
		return err
	}
	releases, err := fetch[ops.ReleaseStatus](ctx, c, "ops.releases")
	for kind, rollouts := range map[string][]ops.Rollout{
		"set":     {fleet.Rollout},
		"release": releases.Rollouts,
	} {
		for _, r := range rollouts {
			if err == nil {
				err = c.awaitRollout(ctx, rpc.Member{Name: kind, Value: r.Name}, r)
			}
		}
	}
	return err
}

// readSet reads the configuration files in the folder words[0], and lists the skipped entries on standard
// error. setName is the value of --set.
func (c *control) readSet(words []string, setName string) (rpc.Map, error) {
	if len(words) == 0 {
		return nil, errors.New("requires exactly one of a folder, --back and --follow")
	}
	if info, err := os.Stat(words[0]); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory: name the folder that has all files of the set", words[0])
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
		c.noteSkippedFiles(others)
	}
	c.noteSubfolders(words[0], setName, others)
	if err := config.CheckSet(set); err != nil {
		return nil, fmt.Errorf("%s: %w", words[0], err)
	}
	return files, nil
}

// applyOnce prints the plan for a configuration set, asks for confirmation, starts the roll-out and follows it.
func (c *control) applyOnce(ctx context.Context, in *invocation, options, files rpc.Map) error {
	plan, raw, err := fetchRaw[ops.SetPlan](ctx, c, "ops.plan_set", options, files)
	if err != nil {
		return err
	}
	changes, err := c.showSetPlan(plan, raw)
	if err != nil {
		return err
	}
	if len(plan.Errors) > 0 {
		c.exitStatus = exitGeneric
		return nil
	}
	if !in.isSet("back") { // The user cannot edit the files of an earlier set.
		c.adviseOnCopies(ctx, plan)
	}
	c.announceDuration(plan)
	ends := plan.Ends != ""
	switch {
	case in.isSet("plan"):
		if changes {
			c.exitStatus = exitChanges
		}
		return nil
	case !plan.New && !ends:
		c.printf("all nodes have these files already")
		c.reportRulesProblems(ctx)
		return nil
	}
	if confirmed, err := c.requireConfirmation(ctx, in, "Apply y/N? "); err != nil || !confirmed {
		return err
	}
	r, err := fetch[ops.Rollout](ctx, c, "ops.apply", append(slices.Clip(options),
		rpc.Member{Name: "plan", Value: plan.ID}),
		files)
	if err != nil || r.Serial == 0 {
		return err
	}
	subject := rpc.Member{Name: "set", Value: r.Name}
	if !ends {
		return c.showRollout(ctx, r, showOptions{
			subject: subject,
			began:   time.Now(),
			shown:   append(replicaCountLines(plan), plan.Migrations...),
			onInUse: func() {
				c.reportRemovals(in, plan)
				c.reportRulesProblems(ctx)
			},
		})
	}
	err = c.showRollout(ctx, r, showOptions{subject: subject, began: time.Now(), isCancellation: true})
	if err != nil || c.exitStatus != exitSuccess || len(in.names) == 0 {
		return err
	}
	// The roll-out above only rolled back an unfinished roll-out. The user's folder still has to be applied.
	return c.applyOnce(ctx, in, options, files)
}

// showSetPlan prints a plan as text or as JSON, and reports whether anything would change.
func (c *control) showSetPlan(plan ops.SetPlan, raw any) (changes bool, err error) {
	if !c.printsJSON {
		return c.printSetPlan(plan), nil
	}
	// The text form decides what counts as a change, and writes the problems to standard error.
	silent := *c
	silent.out = io.Discard
	changes = silent.printSetPlan(plan)
	members, _ := raw.(rpc.Map)
	members = slices.DeleteFunc(members, func(m rpc.Member) bool { return m.Name == "changes" })
	return changes, c.printJSON(append(members, rpc.Member{Name: "changes", Value: changes}))
}

// printSetPlan prints the plan for a configuration set, and reports whether anything would change.
func (c *control) printSetPlan(plan ops.SetPlan) (changes bool) {
	c.printPlanWarnings(plan.Warnings, plan.HasUndefinedDependency)
	c.printPlanProblems("error", plan.Errors)
	c.adviseUndrain(plan.DrainedNodes)
	if ends := plan.Ends; ends != "" {
		c.printf("%s, and would be rolled back", console.Sanitize(ends))
		return true
	}
	if len(plan.Errors) > 0 {
		return false
	}
	changes = c.printNodePlans(plan.Nodes)
	for _, line := range replicaCountLines(plan) {
		c.printf("%s", console.Sanitize(line))
		changes = true
	}
	for _, line := range plan.Rules {
		c.printf("rules: %s", console.Sanitize(line))
		changes = true
	}
	for _, line := range plan.Migrations {
		c.printf("%s", console.Sanitize(line))
	}
	for _, name := range plan.StayStopped {
		c.printf("%s was stopped, and stays stopped", console.Sanitize(name))
	}
	for _, line := range plan.Overrides { // The roll-out does not undo them, so they are no changes.
		c.printf("override: %s", console.Sanitize(line))
	}
	return changes
}

// replicaCountLines returns a line for each count that a plan changes, in the words of the roll-out's progress.
func replicaCountLines(plan ops.SetPlan) (lines []string) {
	for _, change := range plan.Replicas {
		lines = append(lines, "replicas of "+change)
	}
	return lines
}

func (c *control) printPlanProblems(severity string, lines []string) {
	for _, line := range lines {
		fmt.Fprintf(c.errOut, "%s: %s\n", severity, console.Sanitize(line))
	}
}

// printNodePlans prints the steps of a plan, and groups the nodes that have the same steps. It reports whether there
// are any steps.
func (c *control) printNodePlans(nodes []ops.NodePlan) (changes bool) {
	var texts []string
	// alike groups the nodes by the text of their steps.
	alike := map[string][]ops.NodePlan{}
	for _, node := range nodes {
		var text strings.Builder
		for _, step := range node.Steps {
			text.WriteString(formatStep(step) + "\n")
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
	return changes
}

// printSteps prints the plan of nodes that have the same steps. Below each step, it lists the old and new
// option values of the first node. If a value differs on another node, the line names the first node.
func (c *control) printSteps(nodes []ops.NodePlan) {
	var names []string
	var steps [][]ops.PlanStep
	for _, node := range nodes {
		names = append(names, console.Sanitize(node.Node))
		steps = append(steps, node.Steps)
	}
	if len(steps[0]) == 0 {
		c.printf("%s: no change", strings.Join(names, ", "))
		return
	}
	c.printf("%s", strings.Join(names, ", "))
	for i, step := range steps[0] {
		c.printf("  %s", formatStep(step))
		for _, value := range step.Values {
			lacksValue := func(other []ops.PlanStep) bool { return !slices.Contains(other[i].Values, value) }
			if slices.ContainsFunc(steps[1:], lacksValue) {
				c.printf("      %s (on %s)", console.Sanitize(value), names[0])
			} else {
				c.printf("      %s", console.Sanitize(value))
			}
		}
	}
}

// formatStep returns the line that describes one step of a plan.
func formatStep(s ops.PlanStep) string {
	sign := "~"
	what := s.Action + ": " + strings.Join(s.Options, ", ")
	switch action := s.Action; {
	case action == "add":
		sign = "+"
		what = "new"
	case action == "remove" && s.Running:
		sign = "-"
		what = "stop and remove"
	case action == "remove":
		sign = "-"
		what = "remove"
	case s.StaysStopped:
		what = strings.TrimSuffix(what, ": ") + "; stays stopped"
	}
	return fmt.Sprintf("%s %s %s", sign, pad(console.Sanitize(s.Name), 18), strings.TrimSuffix(what, ": "))
}
