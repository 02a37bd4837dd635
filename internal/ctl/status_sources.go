package ctl

import (
	"cmp"
	"context"
	"slices"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/rpc"
)

// This file has the sources of the rows of status.

// fetchProcessInfos returns the processes of one daemon, which may be Supervisor.
func (s *statusReport) fetchProcessInfos(ctx context.Context) ([]statusRow, error) {
	rows, err := decodeStatusRows(s.c.allProcesses(ctx))
	if slices.ContainsFunc(rows, func(r statusRow) bool { return isGarbled(r.namespec()) }) {
		if exact, err := decodeStatusRows(s.c.withJSON().allProcesses(ctx)); err == nil {
			return exact, nil
		}
	}
	return rows, err
}

// fetchMeasured returns the processes of the nodes in options, with their resource usage. Without nodes, it returns
// those of the server, and the named replicas and the managed processes of any node.
func (s *statusReport) fetchMeasured(ctx context.Context, options rpc.Map) ([]statusRow, error) {
	rows, err := fetchStatusRows(ctx, s.c, options)
	if nodes, _ := options.Get("nodes"); err != nil || nodes != nil {
		return rows, err
	}
	rows, err = s.withManaged(ctx, rows)
	if err != nil || len(s.c.replicas) == 0 {
		return rows, err
	}
	return s.withNamedReplicas(ctx, rows)
}

// withNamedReplicas replaces the replicas among the server's rows with those that the names select on any node.
func (s *statusReport) withNamedReplicas(ctx context.Context, local []statusRow) ([]statusRow, error) {
	programs := s.c.replicas
	var selected []operation.Replica
	var nodes []string
	for _, name := range operation.SelectNames(programs.Names(), programs.Expand(s.names)) {
		found, _ := programs.Find(name)
		selected = append(selected, found...)
		for _, r := range found {
			if r.Node != "" && !r.IsLocal() && !slices.Contains(nodes, r.Node) {
				nodes = append(nodes, r.Node)
			}
		}
	}
	var remote []statusRow
	if nodes != nil {
		var err error
		remote, err = fetchStatusRows(ctx, s.c, listOption("nodes", nodes))
		// If no node responds, the replicas appear as the server knows them.
		if err != nil && !isFault(err, rpc.Failed) && !isFault(err, rpc.Forbidden) {
			return nil, err
		}
	}
	measured := groupByName(slices.Concat(local, remote))
	rows := slices.DeleteFunc(local, func(r statusRow) bool { return programs.Has(r.namespec()) })
	for _, r := range selected {
		copies := measured[r.Namespec()]
		if i := slices.IndexFunc(copies, func(p statusRow) bool { return p.Node == r.Node }); i >= 0 {
			rows = append(rows, copies[i])
		} else {
			rows = append(rows, newReplicaRow(r))
		}
	}
	return rows, nil
}

// fetchCluster returns the processes of the nodes, and the replicas that have no process. It expands the names of
// apps and applications. Unless isComplete is true, it fails the command if the names may select processes of a missing
// node.
func (s *statusReport) fetchCluster(ctx context.Context, nodes []string, isComplete bool) ([]statusRow, error) {
	c := s.c
	all, err := fetchStatusRows(ctx, c, listOption("nodes", nodes))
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
	s.names = c.replicas.ExpandApps(c.expandApplications(ctx, s.names))
	unreported := withoutNodes(s.fetchKnownManaged(ctx), nodes)
	rows := mergeClusterRows(append(unreported, all...), c.locations, c.replicas)
	switch {
	case isComplete:
	case wantsAll(s.names):
		c.exitStatus = exitStatusUnknown
	default:
		c.failIfSelectionIsPartial(s.names, groupByName(recordsOf(rows)))
	}
	return rows, nil
}

// mergeClusterRows drops the idle copies of managed processes and of jobs, adds the replicas without a process, and
// sorts the rows.
func mergeClusterRows(all []statusRow, managed operation.Locations, programs operation.Programs) (rows []statusRow) {
	byName := groupByName(all)
	for name, copies := range byName {
		if _, isManaged := managed[name]; isManaged || isSingleJob(programs, name) {
			copies = currentCopies(copies)
		}
		rows = append(rows, copies...)
	}
	for _, program := range programs {
		for _, r := range program.Replicas {
			if byName[r.Namespec()] == nil {
				rows = append(rows, newReplicaRow(r))
			}
		}
	}
	slices.SortFunc(rows, func(a, b statusRow) int {
		return cmp.Or(cmp.Compare(a.namespec(), b.namespec()), cmp.Compare(a.Node, b.Node))
	})
	return rows
}
