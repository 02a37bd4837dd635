package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/rpc"
)

// This file lets status show a managed process once, on the node where it runs or ran last.

// showsManagedOnce reports whether status shows every managed process only once. Scripts get the copies of each node.
func (c *control) showsManagedOnce(in *invocation) bool {
	_, isTerminal := c.terminalPage()
	return isTerminal && !c.limitsNames(in)
}

// showAllNodes implements status for all nodes on a terminal.
func showAllNodes(ctx context.Context, c *control, in *invocation) error {
	if ok, err := c.checkServerFor(ctx, in.command); !ok {
		return err
	}
	all, err := c.askPromptly(ctx, "all", "supervisor.getState")
	if err != nil {
		return err
	}
	nodes := answeringNodes(c.dropFailedNodes(all))
	return clusterStatus(ctx, c, in, nodes, len(nodes) == len(all))
}

// fetchKnownManaged returns the managed processes that the report shows where they run, as the server knows them. It
// returns nil for Supervisor, which answers with an error.
func (s *statusReport) fetchKnownManaged(ctx context.Context) []statusRow {
	if !s.showsManagedOnce && len(s.c.named) == 0 {
		return nil
	}
	rows, _ := fetchStatusRows(ctx, s.c, rpc.Map{{Name: "managed", Value: true}})
	return slices.DeleteFunc(rows, func(r statusRow) bool {
		_, isNamed := s.c.named[r.namespec()]
		return !isNamed && !s.showsManagedOnce
	})
}

// withManaged replaces the server's own copies of managed processes with the current copies in the cluster, and sets
// s.managed. It queries other nodes in only two cases: for a named application, because scripts rely on its state, and
// for the resource usage that -o wide shows.
func (s *statusReport) withManaged(ctx context.Context, local []statusRow) ([]statusRow, error) {
	known := s.fetchKnownManaged(ctx)
	if len(known) == 0 && len(s.c.named) == 0 {
		return local, nil
	}
	s.managed = map[string]bool{}
	var nodes []string
	for _, r := range known {
		s.managed[r.namespec()] = true
		if s.format != "" && r.PID != 0 {
			nodes = append(nodes, r.Node)
		}
	}
	for name, l := range s.c.named {
		s.managed[name] = true
		nodes = append(append(nodes, l.Node), l.LogNodes()...)
	}
	current, answered, err := s.fetchCopies(ctx, slices.Compact(slices.Sorted(slices.Values(nodes))))
	if err != nil {
		return nil, err
	}
	rows := slices.DeleteFunc(local, func(r statusRow) bool { return s.managed[r.namespec()] })
	for name, copies := range groupByName(append(withoutNodes(known, answered), current...)) {
		if s.managed[name] {
			rows = append(rows, currentCopies(copies)...)
		}
	}
	slices.SortFunc(rows, func(a, b statusRow) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
	})
	return rows, nil
}

// fetchCopies returns the processes of some nodes, and the nodes that have responded. A silent node makes the result of
// the command unknown.
func (s *statusReport) fetchCopies(
	ctx context.Context, nodes []string,
) (rows []statusRow, answered []string, err error) {
	if len(nodes) == 0 {
		return nil, nil, nil
	}
	all, err := s.c.askPromptly(ctx, strings.Join(nodes, ","), "supervisor.getState")
	if err != nil {
		return nil, nil, err
	}
	for _, response := range all {
		if response.Error != "" && response.Code != rpc.Forbidden {
			s.c.exitStatus = exitStatusUnknown
		}
	}
	answered = answeringNodes(s.c.dropFailedNodes(all))
	if len(answered) == 0 {
		return nil, nil, nil
	}
	rows, err = fetchStatusRows(ctx, s.c, listOption("nodes", answered))
	return rows, answered, err
}

// rematchPatterns lets the patterns among words also select the rows of managed processes that the server lacks.
func (s *statusReport) rematchPatterns(words []string, rows []statusRow) {
	if len(s.managed) == 0 || !slices.ContainsFunc(words, operation.IsPattern) {
		return
	}
	known := s.c.replicas.Names()
	for _, r := range rows {
		known = append(known, r.namespec())
	}
	slices.Sort(known)
	s.names = operation.SelectNames(slices.Compact(known), s.c.replicas.Expand(words))
}

// withoutNodes returns the rows that are on none of the nodes.
func withoutNodes(rows []statusRow, nodes []string) []statusRow {
	return slices.DeleteFunc(rows, func(r statusRow) bool { return slices.Contains(nodes, r.Node) })
}
