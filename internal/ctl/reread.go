package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rpc"
)

func avail(ctx context.Context, c *control, _ *invocation) error {
	infos, err := c.callRecords(ctx, "supervisor.getAllConfigInfo")
	if isFault(err, rpc.ShutdownState) {
		c.fail(exitGeneric, "ERROR: supervisor shutting down")
		return nil
	}
	if c.printsJSON && err == nil {
		return c.printJSON(infos)
	}
	for _, info := range infos {
		use, start := "avail", "manual"
		if info.boolean("inuse") {
			use = "in use"
		}
		if info.boolean("autostart") {
			start = "auto"
		}
		c.printf("%s %s %s %s:%s", pad(info.namespec(), 32), pad(use, 9), pad(start, 9), info.text("group_prio"),
			info.text("process_prio"))
	}
	return err
}

// changes holds the names of the groups that were added, changed and removed in the configuration files.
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
	found := changes{added: result[0][0], changed: result[0][1], removed: result[0][2]}
	c.advice.recordReload(found)
	return found, nil
}

// adviseOnUnreadFiles runs after update and reread, which read neither an app file nor the folder of a set. It suggests
// deploy if the current folder has an app file. Otherwise it suggests apply if the daemon has found no change.
func adviseOnUnreadFiles(_ context.Context, c *control, in *invocation) {
	app := readFolderApp()
	foundNothing := c.advice != nil && c.advice.hasReloaded && !c.advice.foundChanges && c.exitStatus == exitSuccess
	switch {
	case app != "" && (len(in.names) == 0 || slices.Contains(in.names, app)):
		c.advisef("%s does not read ./%s. To apply that file to %s, write: deploy", in.name, config.AppFile, app)
	case foundNothing:
		c.adviseOnScreen("No program has changed in the daemon's files. If you edited a set, write: apply FOLDER")
	}
}

// reloadGroups rereads only the named groups, after reloadConfig has failed with configErr. It returns the
// groups whose configuration is valid, and prints the errors of the others. If the server cannot reread single
// groups, reloadGroups returns configErr.
func (c *control) reloadGroups(
	ctx context.Context, names []string, configErr *rpc.Fault,
) (valid []string, all changes, err error) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	for _, name := range names {
		found, err := c.reload(ctx, "supervisor.reloadGroup", name)
		fault, ok := asFault(err)
		switch {
		case ok && fault.Code == rpc.UnknownMethod:
			return nil, changes{}, configErr
		case ok && fault.Code == rpc.CantReread:
			c.fail(exitGeneric, "ERROR: %s: %s", name, fault.Text)
			continue
		case err != nil:
			return nil, changes{}, err
		}
		valid = append(valid, name)
		all.added = append(all.added, found.added...)
		all.changed = append(all.changed, found.changed...)
		all.removed = append(all.removed, found.removed...)
	}
	if len(valid) == len(names) {
		c.advise("warning: another group has a configuration error: " + configErr.Text + "\n")
	}
	return valid, all, nil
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
	if c.printsJSON {
		c.printRulesProblems(ctx)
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
	} else {
		c.adviseOnScreen("To apply these changes, write: update")
	}
	c.printRulesProblems(ctx)
	c.reportUnapplied(ctx)
	return nil
}

// printRulesProblems prints the problems that keep the server from applying the rules files that it has reread.
// It returns false if the server cannot report such problems, as with the original Supervisor and Supvisors.
func (c *control) printRulesProblems(ctx context.Context) bool {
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
			c.failUnknownName(exitGeneric, "ERROR: no such process/group: %s", name)
		case err != nil:
			return err
		default:
			c.printf("%s: added process group", name)
			c.warnOfStoppedMembers(ctx, name)
		}
	}
	return nil
}

// warnOfStoppedMembers warns if processes of an added group do not start, because a user stopped them earlier. It
// ignores errors, because the group has already been added.
func (c *control) warnOfStoppedMembers(ctx context.Context, group string) {
	names := c.fetchLocations(ctx).Names(func(l operation.Location) bool {
		return l.Group == group && l.IsStoppedByUser && l.StartSequence > 0 && len(l.Running) == 0
	})
	programs, _ := c.fetchReplicas(ctx, []string{group})
	for _, r := range programs.Matching(func(r operation.Replica) bool { return r.IsStoppedByUser }) {
		if !r.Program.IsManualTask {
			names = append(names, r.Label())
		}
	}
	if len(names) > 0 {
		c.notef("warning: a user has stopped these processes, so they stay stopped until you start them: %s",
			strings.Join(names, ", "))
	}
}

func remove(ctx context.Context, c *control, in *invocation) error {
	for _, name := range in.names {
		err := c.call(ctx, "supervisor.removeProcessGroup", nil, name)
		switch {
		case isFault(err, rpc.StillRunning):
			c.fail(exitGeneric, "ERROR: process/group still running: %s", name)
			c.adviseOnScreen("To stop it first, write: stop '%s:*'", name)
		case isFault(err, rpc.BadName):
			c.failUnknownName(exitGeneric, "ERROR: no such process/group: %s", name)
		case err != nil:
			return err
		default:
			c.printf("%s: removed process group", name)
		}
	}
	return nil
}
