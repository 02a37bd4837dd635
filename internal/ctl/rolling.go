package ctl

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// updateRolling updates the processes of a group one at a time. If a process fails, it prints the failure and
// returns false.
func (c *control) updateRolling(ctx context.Context, group string) (done bool, err error) {
	results, err := c.callRecords(ctx, "ops.updateGroup", group, true)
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

// restartRolling restarts the running processes among names one at a time, and stops at the first failure.
func (c *control) restartRolling(ctx context.Context, names []string) error {
	for _, name := range names {
		done, err := c.restartReplicasRolling(ctx, name)
		if err != nil || !done {
			return err
		}
		isMany, hasReplicas := isSelection(name), c.replicas.has(name)
		if hasReplicas && !isMany {
			continue
		}
		list := []string{name}
		if isMany {
			list, err = c.listMembers(ctx, name)
			if err != nil || len(list) == 0 && !hasReplicas {
				return err
			}
		}
		for _, member := range list {
			l, isManaged := c.locations.find(member)
			if isManaged && name == "all" && c.node == "" && !slices.Contains(l.Running, l.Server) {
				done, err = c.resumeIfJob(ctx, member) // "all" never includes processes on other nodes.
			} else {
				done, err = c.restartOne(ctx, member, isMany)
			}
			if err != nil || !done {
				return err
			}
		}
	}
	return nil
}

// listMembers returns the processes that word selects, in start order. "all" selects the processes of one node,
// and "group:*" selects those of the group on any node. An unknown group is printed as an error.
func (c *control) listMembers(ctx context.Context, word string) ([]string, error) {
	list, err := c.localMembers(ctx, word)
	if err != nil || word == "all" {
		return list, err
	}
	for _, name := range c.locations.names(location.isRemote) {
		if c.node == "" && selects(word, name) && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	if len(list) == 0 && !c.replicas.has(word) {
		c.failUnknownName(exitGeneric, "%s: ERROR (no such group)", process.ParseNamespec(word).Group)
	}
	slices.SortStableFunc(list, func(a, b string) int {
		return cmp.Compare(c.locations[a].StartSequence, c.locations[b].StartSequence)
	})
	return list, nil
}

// localMembers returns the names of the node's processes that all or group:* selects, in the order of their priority.
// It omits the replicas in c.replicas.
func (c *control) localMembers(ctx context.Context, word string) (list []string, err error) {
	infos, err := c.allProcesses(ctx)
	if err != nil {
		return nil, err
	}
	configured, err := c.callRecords(ctx, "supervisor.getAllConfigInfo")
	if err != nil {
		return nil, err
	}
	for _, info := range infos {
		if selects(word, info.namespec()) && !c.replicas.has(info.namespec()) {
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

// restartOne restarts a process if it is running. It skips a process in BACKOFF, whose failure would end the
// rolling restart for the healthy processes. If the restart fails, restartOne prints the failure and returns
// false.
func (c *control) restartOne(ctx context.Context, name string, quiet bool) (done bool, err error) {
	// The location is read again, because the process may have moved since the rolling restart began.
	if _, isManaged := c.locations.find(name); isManaged {
		c.locations, err = c.locate(ctx)
		if err != nil {
			return false, err
		}
		c.confirmLocations(ctx, []string{name})
	}
	r := c.routeOf(stopAction, name)
	if r.rejection != "" && c.isUnnamedJob(name) {
		return c.resumeIfJob(ctx, name)
	}
	if r.rejection != "" {
		c.reportRejectedRoute(stopAction, r)
		return false, nil
	}
	info, err := c.forNode(r.node).callRecord(ctx, "supervisor.getProcessInfo", name)
	if state := process.State(info.number("state")); err == nil && (!state.IsRunning() || state == process.Backoff) {
		if quiet || c.isUnnamedJob(name) {
			return c.resumeIfJob(ctx, name)
		}
		return true, c.printResult(stopAction, process.ParseNamespec(name).String(), rpc.NotRunning, "")
	}
	before := c.exitStatus
	stopping, starting := restartActions()
	for _, a := range []action{stopping, starting} {
		c.exitStatus = exitSuccess
		if err := c.actOnOne(ctx, a, name); err != nil || c.exitStatus != exitSuccess {
			return false, err
		}
	}
	c.exitStatus = before
	return true, nil
}

// resumeIfJob resumes the schedule of a job that a rolling restart does not stop. It ignores other processes, and
// jobs that are disabled or exist only on other nodes. If it fails, it prints the failure and returns false.
func (c *control) resumeIfJob(ctx context.Context, name string) (done bool, err error) {
	if !c.isUnnamedJob(name) {
		return true, nil
	}
	result, err := c.callRoute(ctx, startAction, route{name: name, node: c.node})
	if err != nil || result.Code == rpc.Disabled || result.Code == rpc.BadName {
		return err == nil, err
	}
	return result.Code == rpc.Success, c.printResult(startAction, name, result.Code, result.Text)
}
