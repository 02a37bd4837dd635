package legacyui

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// findStartObstacles returns the managed processes that must not start on this node because they could then run
// twice, each with the reason. With onlyOwn, it also returns processes that last ran on another node, which may
// be restarting them.
func findStartObstacles(ctx context.Context, t Table, onlyOwn bool) (map[process.Namespec]string, error) {
	value, err := t.Call(ctx, "ops.locate", nil)
	if err != nil && rpc.AsFault(err).Code == rpc.UnknownMethod {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var locations []api.ProcessLocation
	if err := rpc.Assign(&locations, value); err != nil {
		return nil, err
	}
	obstacles := map[process.Namespec]string{}
	for _, l := range locations {
		name := process.Namespec{Group: l.Group, Process: l.Name}
		switch {
		case slices.Contains(l.Running, l.Node):
		case len(l.Running) > 0:
			obstacles[name] = "already running on " + strings.Join(l.Running, ", ")
		case l.Doubt != "":
			obstacles[name] = "cannot tell where it runs: " + l.Doubt
		case onlyOwn && l.Last != l.Node:
			obstacles[name] = "managed, and not running on this node"
		}
	}
	return obstacles, nil
}

// refuseSecondCopy returns the message for a process that must not be started on this node, or "".
func refuseSecondCopy(ctx context.Context, t Table, name string) string {
	obstacles, err := findStartObstacles(ctx, t, false)
	if err != nil {
		return startErrorMessage(name, err)
	}
	if reason := obstacles[process.ParseNamespec(name)]; reason != "" {
		return fmt.Sprintf("ERROR: Process %s: %s", name, reason)
	}
	return ""
}

// startAllExcept starts the processes of this node that have no obstacle, and waits for them.
func startAllExcept(ctx context.Context, t Table, obstacles map[process.Namespec]string) error {
	if len(obstacles) == 0 {
		_, err := t.Call(ctx, "supervisor.startAllProcesses", nil)
		return err
	}
	value, err := t.Call(ctx, "supervisor.getAllProcessInfo", nil)
	if err != nil {
		return err
	}
	var infos []api.ProcessInfo
	if err := rpc.Assign(&infos, value); err != nil {
		return err
	}
	var jobs []api.JobName
	value, err = t.Call(ctx, "ops.getJobs", nil)
	if err != nil {
		return err
	}
	if err := rpc.Assign(&jobs, value); err != nil {
		return err
	}
	var starts sync.WaitGroup
	for _, info := range infos {
		name := process.Namespec{Group: info.Group, Process: info.Name}
		method := "supervisor.startProcess"
		if slices.Contains(jobs, api.JobName{Group: info.Group, Name: info.Name}) {
			method = "ops.resumeJob" // Resuming a schedule makes no second copy.
		} else if obstacles[name] != "" {
			continue
		}
		// As with startAllProcesses, the table on the page shows which starts have failed.
		starts.Go(func() { _, _ = t.Call(ctx, method, []any{name.String()}) })
	}
	starts.Wait()
	return nil
}
