package ctl

import (
	"context"
	"slices"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func update(ctx context.Context, c *control, in *invocation) error {
	names, rolling := in.names, in.isSet("rolling")
	some := len(names) > 0 && !slices.Contains(names, "all")
	found, err := c.reloadConfig(ctx)
	if fault, ok := asFault(err); ok && fault.Code == rpc.CantReread && some {
		names, found, err = c.reloadGroups(ctx, names, fault)
	}
	switch {
	case isFault(err, rpc.ShutdownState):
		c.fail(exitGeneric, "ERROR: already shutting down")
		return nil
	case err != nil:
		return err
	}
	if some {
		if err := c.checkGroups(ctx, names, found.added); err != nil {
			return err
		}
		other := func(name string) bool { return !slices.Contains(names, name) }
		found.added = slices.DeleteFunc(found.added, other)
		found.changed = slices.DeleteFunc(found.changed, other)
		found.removed = slices.DeleteFunc(found.removed, other)
	}
	c.printRulesProblems(ctx)
	defer c.reportUnapplied(ctx)
	c.advice.recordUpdate(found)
	return c.applyChanges(ctx, found, rolling)
}

// checkGroups prints an error for each name that is neither an active group nor a newly added group.
func (c *control) checkGroups(ctx context.Context, names, added []string) error {
	infos, err := c.allProcesses(ctx)
	if err != nil {
		return err
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		active := slices.ContainsFunc(infos, func(info record) bool { return info.text("group") == name })
		if active || slices.Contains(added, name) {
			continue
		}
		// A group with replicas is active even if this node holds none of them.
		programs, err := c.fetchReplicas(ctx, []string{name})
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(programs, func(p operation.Program) bool { return slices.Contains(p.Nodes, p.Server) }) {
			c.failUnknownName(exitGeneric, "ERROR: no such group: %s", name)
		}
	}
	return nil
}

// applyChanges removes, updates and adds groups to match the configuration that was read last. With rolling, it
// stops at the first process that fails.
func (c *control) applyChanges(ctx context.Context, found changes, rolling bool) error {
	for _, name := range found.removed {
		if err := c.removeGroup(ctx, name); err != nil {
			return err
		}
	}
	for _, name := range found.changed {
		if done, err := c.updateGroup(ctx, name, rolling); err != nil || !done {
			return err
		}
	}
	for _, name := range found.added {
		if rolling {
			if done, err := c.updateRolling(ctx, name); err != nil || !done {
				return err
			}
		} else if err := c.call(ctx, "supervisor.addProcessGroup", nil, name); err != nil {
			return err
		}
		c.printf("%s: added process group", name)
	}
	return nil
}

// removeGroup stops and removes a group that was deleted from the configuration, unless a process fails to
// stop. The daemon does both in one call, so that nothing can start a process of the group in between.
func (c *control) removeGroup(ctx context.Context, name string) error {
	err := c.call(ctx, "ops.updateGroup", nil, name)
	fault, _ := asFault(err)
	switch {
	case isFault(err, rpc.UnknownMethod):
		return c.stopAndRemove(ctx, name)
	case isFault(err, rpc.Failed):
		c.fail(exitGeneric, "%s: has problems; not removing", name)
		c.advisef("%s", fault.Text)
		return nil
	case err != nil:
		return err
	}
	c.printf("%s: stopped", name)
	c.printf("%s: removed process group", name)
	return nil
}

// stopAndRemove removes a group with two calls, for Supervisor and for daemons without ops.updateGroup.
func (c *control) stopAndRemove(ctx context.Context, name string) error {
	results, err := c.callRecords(ctx, "supervisor.stopProcessGroup", name)
	if err != nil {
		return err
	}
	c.printf("%s: stopped", name)
	if slices.ContainsFunc(results, func(r record) bool { return r.number("status") == rpc.Failed }) {
		c.fail(exitGeneric, "%s: has problems; not removing", name)
		return nil
	}
	if err := c.call(ctx, "supervisor.removeProcessGroup", nil, name); err != nil {
		return err
	}
	c.printf("%s: removed process group", name)
	return nil
}

// updateGroup applies the new configuration of a group. The original Supervisor can only stop the whole group
// and add it again. If a process fails, updateGroup prints the failure and returns false.
func (c *control) updateGroup(ctx context.Context, name string, rolling bool) (done bool, err error) {
	before, hasReplicas := c.replicatedGroupPIDs(ctx, name)
	if rolling {
		done, err = c.updateRolling(ctx, name)
	} else {
		done = true
		err = c.call(ctx, "ops.updateGroup", nil, name)
	}
	switch {
	case isFault(err, rpc.UnknownMethod) && !rolling:
		err = c.recreateGroup(ctx, name)
	case err == nil && done && !(hasReplicas && c.stillRuns(ctx, name, before)):
		c.printf("%s: stopped", name)
	}
	if err != nil || !done {
		return false, err
	}
	c.printf("%s: updated process group", name)
	return true, nil
}

// replicatedGroupPIDs returns the pids of the node's processes in a group with replicas. The update of such a group may
// change only a count, and must then not claim a stop. ok is false for any other group, and if a call fails.
func (c *control) replicatedGroupPIDs(ctx context.Context, group string) (pids []int, ok bool) {
	programs, err := c.fetchReplicas(ctx, []string{group})
	if err != nil || len(programs) == 0 {
		return nil, false
	}
	infos, err := c.allProcesses(ctx)
	for _, info := range infos {
		if pid := info.number("pid"); pid != 0 && info.text("group") == group {
			pids = append(pids, pid)
		}
	}
	return pids, err == nil
}

// stillRuns reports whether a group with replicas has kept any of the given pids, or had none.
func (c *control) stillRuns(ctx context.Context, group string, before []int) bool {
	now, _ := c.replicatedGroupPIDs(ctx, group)
	return len(before) == 0 || slices.ContainsFunc(before, func(pid int) bool { return slices.Contains(now, pid) })
}

// recreateGroup stops, removes and adds a group, as Supervisor's client does for a changed group.
func (c *control) recreateGroup(ctx context.Context, name string) error {
	if err := c.call(ctx, "supervisor.stopProcessGroup", nil, name); err != nil {
		return err
	}
	c.printf("%s: stopped", name)
	if err := c.call(ctx, "supervisor.removeProcessGroup", nil, name); err != nil {
		return err
	}
	return c.call(ctx, "supervisor.addProcessGroup", nil, name)
}

// updateRolling updates the processes of a group one at a time. If a process fails, it prints the failure and
// returns false.
func (c *control) updateRolling(ctx context.Context, group string) (done bool, err error) {
	results, err := fetch[[]ops.ProcessResult](ctx, c, "ops.updateGroup", group, true)
	if isFault(err, rpc.UnknownMethod) {
		c.fail(exitUnimplemented, "ERROR: this server updates whole groups only: leave out --rolling")
		return false, nil
	}
	for _, r := range results {
		if r.Status != rpc.Success {
			failure := ops.Event{Verb: ops.Start, Name: r.Namespec().String(), Status: r.Status, Text: r.Description}
			return false, printResult(c, failure)
		}
	}
	return err == nil, err
}
