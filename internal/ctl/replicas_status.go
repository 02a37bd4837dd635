package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// This file lets status and pid show the replicas of other nodes, and pending replicas.

// asProcessInfo returns a replica with those members of Supervisor's process info that status uses. A pending replica
// has the state code of STOPPED.
func (r replica) asProcessInfo() record {
	state, err := process.ParseState(r.State)
	if err != nil {
		state = process.Stopped
	}
	description := r.Description
	if r.Node != "" && !r.isLocal() {
		description = strings.TrimSpace(description + " (on " + r.Node + ")")
	}
	return record{
		{Name: "name", Value: r.Name},
		{Name: "group", Value: r.program.Group},
		{Name: "state", Value: int(state)},
		{Name: "statename", Value: r.State},
		{Name: "pid", Value: r.PID},
		{Name: "description", Value: description},
		{Name: "node", Value: r.Node},
		{Name: "restarts", Value: 0},
	}
}

// matchWithReplicas is like matchProcesses for a name that concerns replicas. local has the node's own processes.
func (c *control) matchWithReplicas(local []record, name string) []record {
	infos := slices.DeleteFunc(matchProcesses(local, name), func(info record) bool {
		return c.replicas.has(info.namespec())
	})
	found, _ := c.requireReplicas(name)
	for _, r := range found {
		infos = append(infos, r.asProcessInfo())
	}
	return infos
}

// withReplicaStatuses takes the server's result of ops.status, and replaces its replicas with those that the words
// select on any node.
func (c *control) withReplicaStatuses(ctx context.Context, local []record, words []string) ([]record, error) {
	var selected []replica
	var nodes []string
	for _, name := range selectNames(c.replicas.names(), words) {
		found, _ := c.replicas.find(name)
		selected = append(selected, found...)
		for _, r := range found {
			if r.Node != "" && !r.isLocal() && !slices.Contains(nodes, r.Node) {
				nodes = append(nodes, r.Node)
			}
		}
	}
	var remote []record
	if nodes != nil {
		var err error
		remote, err = c.callRecords(ctx, "ops.status", listOption("nodes", nodes))
		// If no node responds, the replicas appear as the server knows them.
		if err != nil && !isFault(err, rpc.Failed) && !isFault(err, rpc.Forbidden) {
			return nil, err
		}
	}
	measured := map[route]record{}
	for _, p := range slices.Concat(local, remote) {
		measured[route{name: p.namespec(), node: p.text("node")}] = p
	}
	all := slices.DeleteFunc(local, func(p record) bool { return c.replicas.has(p.namespec()) })
	for _, r := range selected {
		p, isMeasured := measured[route{name: r.namespec(), node: r.Node}]
		if !isMeasured {
			p = r.asProcessInfo()
		}
		all = append(all, p)
	}
	return all, nil
}

// printReplicaPIDs implements pid for a name that concerns replicas. It names other nodes on standard error,
// because a process ID means something else on this host.
func (c *control) printReplicaPIDs(ctx context.Context, name string) error {
	others, err := c.otherMembers(ctx, name)
	for _, other := range others {
		err = cmp.Or(err, c.pidOf(ctx, other))
	}
	found, _ := c.requireReplicas(name)
	for _, r := range found {
		c.printf("%d", r.PID)
		if r.PID == 0 {
			c.exitStatus = exitNotRunning
			c.printHint(r.label(), r.Reason)
		} else if !r.isLocal() {
			c.notef("%s runs on %s", r.namespec(), r.Node)
		}
	}
	return err
}
