package ctl

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// roll updates the processes of a group one after the other. It returns false when one has failed, after telling that.
func (c *control) roll(ctx context.Context, group string) (done bool, err error) {
	results, err := c.records(ctx, "ops.updateGroup", group, true)
	if isFault(err, rpc.UnknownMethod) {
		c.fail(exitUnimplemented, "ERROR: this server updates whole groups only: leave out --rolling")
		return false, nil
	}
	for _, r := range results {
		if code := r.number("status"); code != rpc.Success {
			return false, c.printResult(startAction, r.namespec(), code, r.text("description"))
		}
	}
	return err == nil, err
}

// restartRolling restarts those processes that run, one after the other. The first that fails ends it.
func (c *control) restartRolling(ctx context.Context, names []string) error {
	for _, name := range names {
		list := []string{name}
		many := name == "all" || process.ParseNamespec(name).WholeGroup()
		if many {
			var err error
			list, err = c.members(ctx, name)
			if err != nil || len(list) == 0 {
				return err
			}
		}
		for _, one := range list {
			if l, isManaged := c.locations.find(one); isManaged && name == "all" && c.node == "" &&
				!slices.Contains(l.Running, l.Server) {
				continue // all never reaches other nodes
			}
			if done, err := c.restartOne(ctx, one, many); err != nil || !done {
				return err
			}
		}
	}
	return nil
}

// members returns the names of all processes of the node, or those of a group wherever they run, in the order of their
// start. It tells when there is no such group.
func (c *control) members(ctx context.Context, word string) ([]string, error) {
	list, err := c.localMembers(ctx, word)
	if err != nil || word == "all" {
		return list, err
	}
	for _, name := range c.locations.names(location.isRemote) {
		if c.node == "" && selects(word, name) && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	if len(list) == 0 {
		c.failUnknownName(exitGeneric, "%s: ERROR (no such group)", process.ParseNamespec(word).Group)
	}
	slices.SortStableFunc(list, func(a, b string) int {
		return cmp.Compare(c.locations[a].StartSequence, c.locations[b].StartSequence)
	})
	return list, nil
}

// localMembers returns the names of the node's processes that all or group:* selects, in the order of their priority.
func (c *control) localMembers(ctx context.Context, word string) (list []string, err error) {
	infos, err := c.allProcesses(ctx)
	if err != nil {
		return nil, err
	}
	configured, err := c.records(ctx, "supervisor.getAllConfigInfo")
	if err != nil {
		return nil, err
	}
	for _, info := range infos {
		if selects(word, info.namespec()) {
			list = append(list, info.namespec())
		}
	}
	priority := map[string][]int{}
	for _, info := range configured {
		priority[info.namespec()] = []int{info.number("group_prio"), info.number("process_prio")}
	}
	slices.SortStableFunc(list, func(a, b string) int { return slices.Compare(priority[a], priority[b]) })
	return list, nil
}

// restartOne restarts a process if it runs, which one in BACKOFF does not: it would end the roll for those that do. It returns false when it has failed, after telling that.
func (c *control) restartOne(ctx context.Context, name string, quiet bool) (done bool, err error) {
	if _, isManaged := c.locations.find(name); isManaged { // the process may have moved since the roll began
		c.locations, err = c.locate(ctx)
		if err != nil {
			return false, err
		}
		c.confirmLocations(ctx, []string{name})
	}
	r := c.routeOf(stopAction, name)
	if r.refusal != "" {
		c.reportRefusal(stopAction, r)
		return false, nil
	}
	info, err := c.on(r.node).record(ctx, "supervisor.getProcessInfo", name)
	if state := process.State(info.number("state")); err == nil && (!state.IsRunning() || state == process.Backoff) {
		if quiet {
			return true, nil
		}
		return true, c.printResult(stopAction, process.ParseNamespec(name).String(), rpc.NotRunning, "")
	}
	before := c.exit
	stopping, starting := restartActions()
	for _, a := range []action{stopping, starting} {
		c.exit = exitSuccess
		if err := c.actOnOne(ctx, a, name); err != nil || c.exit != exitSuccess {
			return false, err
		}
	}
	c.exit = before
	return true, nil
}
