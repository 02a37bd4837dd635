package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// showClusterStatus implements status for a context. isComplete is false if a node does not respond.
func (c *control) showClusterStatus(ctx context.Context, in *invocation, nodes []string, isComplete bool) error {
	all, err := c.fetchClusterStatus(ctx, nodes)
	if err != nil {
		return err
	}
	if !isComplete && !wantsAll(in.names) {
		c.failIfSelectionIsPartial(in.names, groupByName(all))
	}
	list := c.filterProcesses(all, c.replicas.expand(in.names))
	hasStopped := slices.ContainsFunc(list, isStoppedProcess)
	switch {
	case !isComplete && wantsAll(in.names):
		c.exitStatus = exitStatusUnknown
	case hasStopped:
		c.exitStatus = cmp.Or(c.exitStatus, exitStatusNotRunning)
	}
	if in.text("output") != "" {
		return c.showRecords(list, nil, processColumns(), processCells)
	}
	for _, p := range list {
		for i := range p {
			if p[i].Name == "description" && p.text("node") != "" {
				suffix := "(on " + p.text("node") + ")"
				p[i].Value = strings.TrimSpace(strings.TrimSuffix(p.text("description"), " "+suffix) + " " + suffix)
			}
		}
	}
	var reasons map[string]string
	if hasStopped {
		reasons = c.fetchReasons(ctx)
	}
	c.showStatuses(list, reasons)
	if len(in.names) == 0 {
		c.printDrainedNodes(ctx)
	}
	return nil
}

func isStoppedProcess(p record) bool { return process.State(p.number("state")).IsStopped() }

// fetchClusterStatus returns the processes of the nodes, and the replicas that have no process. It sets
// c.locations and c.replicas.
func (c *control) fetchClusterStatus(ctx context.Context, nodes []string) ([]record, error) {
	all, err := c.callRecords(ctx, "ops.status", listOption("nodes", nodes))
	if err != nil {
		return nil, err
	}
	c.locations, err = c.locate(ctx)
	if err != nil {
		return nil, err
	}
	c.replicas, err = c.fetchReplicas(ctx, nil)
	if err != nil {
		return nil, err
	}
	byName := groupByName(all)
	var rows []record
	for name, copies := range byName {
		if _, isManaged := c.locations[name]; isManaged {
			copies = currentCopies(copies)
		}
		rows = append(rows, copies...)
	}
	for _, program := range c.replicas {
		for _, r := range program.Replicas {
			if byName[r.namespec()] == nil {
				rows = append(rows, r.asProcessInfo())
			}
		}
	}
	slices.SortFunc(rows, func(a, b record) int {
		return cmp.Or(cmp.Compare(a.namespec(), b.namespec()), cmp.Compare(a.text("node"), b.text("node")))
	})
	return rows, nil
}

func groupByName(processes []record) map[string][]record {
	byName := map[string][]record{}
	for _, p := range processes {
		byName[p.namespec()] = append(byName[p.namespec()], p)
	}
	return byName
}

// currentCopies takes the records that the nodes have for one managed process. It returns those that run, which are
// several only in a conflict, or else the one that was started last.
func currentCopies(copies []record) []record {
	if running := slices.DeleteFunc(slices.Clone(copies), isStoppedProcess); len(running) > 0 {
		return running
	}
	byStart := func(a, b record) int { return cmp.Compare(a.number("start"), b.number("start")) }
	return []record{slices.MaxFunc(copies, byStart)}
}
