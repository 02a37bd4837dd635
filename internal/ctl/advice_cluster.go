package ctl

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// This file has the advice about the cluster behind a node. It ignores the errors of its calls, which only mean that
// there is less advice.

// synchronizing is the state in which a cluster waits for its nodes.
const synchronizing = "SYNCHRONIZATION"

// announceWait tells a user at a terminal why the command has not ended yet.
func (c *control) announceWait(limit time.Duration) {
	if isTerminal(c.errOut) {
		c.advisef("The cluster is electing a Master or starting its applications. Waiting up to %.0f s.", limit.Seconds())
	}
}

// adviseOnClusterRefusal prints the next step if the state or the rules of the cluster have refused a command.
func (c *control) adviseOnClusterRefusal(ctx context.Context, err error) {
	if isFault(err, rpc.NotManaged) {
		c.advisef("No rule matches this application. Add it to the rules files, or use start and stop with 'GROUP:*'.")
	}
	if !isFault(err, rpc.BadSupvisorsState) || !isTerminal(c.errOut) {
		return
	}
	server, _ := c.callRecord(ctx, "supvisors.get_supvisors_state")
	switch server.text("fsm_statename") {
	case synchronizing:
		c.adviseOnSynchronization(ctx)
	case "DISTRIBUTION":
		c.advisef("The Master is still running the start sequence. supervisorctl sstatus shows how far it has come.")
	case "CONCILIATION":
		c.advisef("A process runs on several nodes. supervisorctl conflicts lists the copies, and conciliate keeps one.")
	}
}

// adviseOnSynchronization names the nodes that have not joined the cluster.
func (c *control) adviseOnSynchronization(ctx context.Context) {
	nodes, err := fetch[[]ops.Node](ctx, c, "ops.nodes")
	if err != nil {
		return
	}
	var absent []string
	for _, n := range nodes {
		if slices.Contains(absentStates, n.State) {
			absent = append(absent, n.Name)
		}
	}
	if len(absent) == 0 {
		c.advisef("The cluster waits in %s until one of its synchro_options is met.", synchronizing)
		return
	}
	c.advisef("The cluster is in the state %s, and is waiting for %s. "+
		"Start the daemon there, or run: supervisorctl doctor",
		synchronizing, strings.Join(absent, ", "))
}

// adviseOnOtherNodes prints advice about the processes on other nodes, after a terminal has shown the status of only
// one node. It queries only the server, so that a hanging node cannot delay the command.
func (s *statusReport) adviseOnOtherNodes(ctx context.Context, rows []statusRow) {
	c := s.c
	mayMislead := wantsAll(s.names) || slices.ContainsFunc(rows, statusRow.isStopped)
	if !isTerminal(c.out) || c.hidesAdvice || !s.isOfServer || !mayMislead {
		return
	}
	ctx, cancel := transit.WithTimeout(ctx, suggestionTimeout)
	defer cancel()
	server, err := c.callRecord(ctx, "supvisors.get_supvisors_state")
	if err != nil {
		return
	}
	if server.text("fsm_statename") == synchronizing {
		c.adviseOnSynchronization(ctx)
		return
	}
	remote := c.fetchRemoteProcesses(ctx, server.text("identifier"))
	maps.DeleteFunc(remote, func(name string, _ []string) bool { return s.managed[name] })
	for _, r := range rows {
		if nodes := remote[r.namespec()]; r.isStopped() && nodes != nil && !c.replicas.Has(r.namespec()) {
			c.advisef("%s: it runs on %s", r.namespec(), strings.Join(nodes, ", "))
		}
	}
	if copies := slices.Concat(slices.Collect(maps.Values(remote))...); len(copies) > 0 && wantsAll(s.names) {
		scope := "node " + server.text("nick_identifier")
		if len(s.managed) > 0 {
			scope += ", and the managed processes of all nodes"
		}
		c.advisef("This list shows only the processes of %s. Other nodes run %d more. "+
			"To list them, run: supervisorctl status --nodes all", scope, len(copies))
	}
}

// adviseOnAll prints a hint on a terminal that the name "all" selects only the processes of the connected node.
func adviseOnAll(ctx context.Context, c *control, in *invocation) {
	if !isTerminal(c.out) || !slices.Contains(in.names, "all") || in.text("nodes") != "" || c.cluster() != nil {
		return
	}
	if nodes, _ := c.callRecords(ctx, "supvisors.get_all_instances_info"); len(nodes) < 2 {
		return
	}
	if server, err := c.callRecord(ctx, "supvisors.get_supvisors_state"); err == nil {
		c.advisef("The name all means the processes of one node, here %s. To choose other nodes, add --nodes.",
			server.text("nick_identifier"))
	}
}

// fetchRemoteProcesses returns, for each process, the nicks of the nodes other than the server on which it runs.
func (c *control) fetchRemoteProcesses(ctx context.Context, server string) map[string][]string {
	nodes, _ := c.callRecords(ctx, "supvisors.get_all_instances_info")
	nicks := map[string]string{}
	for _, node := range nodes {
		nicks[node.text("identifier")] = node.text("nick_identifier")
	}
	processes, _ := c.callRecords(ctx, "supvisors.get_all_process_info")
	remote := map[string][]string{}
	for _, p := range processes {
		for _, identifier := range p.strings("identifiers") {
			if nick := nicks[identifier]; nick != "" && identifier != server {
				remote[p.clusterName()] = append(remote[p.clusterName()], nick)
			}
		}
	}
	return remote
}
