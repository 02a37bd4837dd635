package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/rpc"
)

func avail(ctx context.Context, c *control, _ *invocation) error {
	infos, err := c.records(ctx, "supervisor.getAllConfigInfo")
	if isFault(err, rpc.ShutdownState) {
		c.fail(exitGeneric, "ERROR: supervisor shutting down")
		return nil
	}
	if c.data && err == nil {
		return c.printJSON(infos)
	}
	for _, info := range infos {
		use, start := "avail", "manual"
		if info.truth("inuse") {
			use = "in use"
		}
		if info.truth("autostart") {
			start = "auto"
		}
		c.printf("%s %s %s %s:%s", pad(info.namespec(), 32), pad(use, 9), pad(start, 9), info.text("group_prio"),
			info.text("process_prio"))
	}
	return err
}

// changes are the names of the groups that a new reading of the configuration brings, alters and drops.
type changes struct{ added, changed, removed []string }

// reloadConfig makes the server read its configuration again, without applying it.
func (c *control) reloadConfig(ctx context.Context) (changes, error) {
	return c.reload(ctx, "supervisor.reloadConfig")
}

func (c *control) reload(ctx context.Context, method string, group ...any) (changes, error) {
	var result [][][]string
	if err := c.call(ctx, method, &result, group...); err != nil {
		return changes{}, err
	}
	if len(result) != 1 || len(result[0]) != 3 {
		return changes{}, fmt.Errorf("unexpected result of %s: %v", method, result)
	}
	return changes{added: result[0][0], changed: result[0][1], removed: result[0][2]}, nil
}

// reloadGroups is reloadConfig for groups beside a mistake in the configuration. It returns those that can be updated: what is wrong with
// the others is told. A server that knows only whole configurations leaves it at the mistake.
func (c *control) reloadGroups(
	ctx context.Context, names []string, mistake *rpc.Fault,
) (sound []string, all changes, err error) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range names {
		found, err := c.reload(ctx, "supervisor.reloadGroup", name)
		fault, ok := asFault(err)
		switch {
		case ok && fault.Code == rpc.UnknownMethod:
			return nil, changes{}, mistake
		case ok && fault.Code == rpc.CantReread:
			c.fail(exitGeneric, "ERROR: %s: %s", name, fault.Text)
			continue
		case err != nil:
			return nil, changes{}, err
		}
		sound = append(sound, name)
		all.added = append(all.added, found.added...)
		all.changed = append(all.changed, found.changed...)
		all.removed = append(all.removed, found.removed...)
	}
	if len(sound) == len(names) {
		fmt.Fprintf(c.errOut, "warning: another group has a mistake: %s\n", mistake.Text)
	}
	return sound, all, nil
}

func reread(ctx context.Context, c *control, _ *invocation) error {
	found, err := c.reloadConfig(ctx)
	fault, ok := asFault(err)
	switch {
	case ok && fault.Code == rpc.ShutdownState:
		c.fail(exitGeneric, "ERROR: supervisor shutting down")
		return nil
	case ok && fault.Code == rpc.CantReread:
		c.fail(exitGeneric, "ERROR: %s", fault.Text)
		return nil
	case err != nil:
		return err
	}
	if c.data {
		c.tellRules(ctx)
		return c.printJSON([][][]string{{found.added, found.changed, found.removed}})
	}
	type line struct{ name, what string }
	var lines []line
	for _, part := range []struct {
		names []string
		what  string
	}{
		{names: found.added, what: "available"},
		{names: found.changed, what: "changed"},
		{names: found.removed, what: "disappeared"},
	} {
		for _, name := range part.names {
			lines = append(lines, line{name: name, what: part.what})
		}
	}
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.name, b.name) })
	for _, l := range lines {
		c.printf("%s: %s", l.name, l.what)
	}
	if len(lines) == 0 {
		c.printf("No config updates to processes")
	}
	c.tellRules(ctx)
	c.tellWaiting(ctx)
	return nil
}

// tellRules tells what keeps rules files from being applied that the server has read with its configuration. It returns false for a server that
// does not read them then: Supervisor's, or Supvisors' own.
func (c *control) tellRules(ctx context.Context) bool {
	var problems []string
	if c.call(ctx, "supvisors.get_rules_problems", &problems) != nil {
		return false
	}
	for _, text := range problems {
		c.fail(exitGeneric, "ERROR: the rules files are not applied: %s", text)
	}
	return true
}

func add(ctx context.Context, c *control, in *invocation) error {
	for _, name := range in.names {
		err := c.call(ctx, "supervisor.addProcessGroup", nil, name)
		switch {
		case isFault(err, rpc.ShutdownState):
			c.fail(exitGeneric, "ERROR: shutting down")
		case isFault(err, rpc.AlreadyAdded):
			c.printf("ERROR: process group already active")
		case isFault(err, rpc.BadName):
			c.fail(exitGeneric, "ERROR: no such process/group: %s", name)
		case err != nil:
			return err
		default:
			c.printf("%s: added process group", name)
		}
	}
	return nil
}

func remove(ctx context.Context, c *control, in *invocation) error {
	for _, name := range in.names {
		err := c.call(ctx, "supervisor.removeProcessGroup", nil, name)
		switch {
		case isFault(err, rpc.StillRunning):
			c.fail(exitGeneric, "ERROR: process/group still running: %s", name)
		case isFault(err, rpc.BadName):
			c.fail(exitGeneric, "ERROR: no such process/group: %s", name)
		case err != nil:
			return err
		default:
			c.printf("%s: removed process group", name)
		}
	}
	return nil
}
