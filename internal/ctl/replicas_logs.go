package ctl

import (
	"context"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// This file lets tail, logs and fg reach the output of replicas on any node.

// replicaLogNodes returns the nodes on which some replicas run, or to which they may move while a command follows their
// output.
func replicaLogNodes(replicas []operation.Replica) (nodes []string) {
	for _, r := range replicas {
		nodes = append(nodes, r.Program.Nodes...)
		if r.Node != "" {
			nodes = append(nodes, r.Node)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(nodes)))
}

// tailReplicas implements tail for a name that concerns replicas or a named application. The logs of several processes
// get a header each.
func (c *control) tailReplicas(ctx context.Context, modifier, name, channel string) error {
	found, _ := c.requireReplicas(name)
	others, err := c.otherMembers(ctx, name)
	if err != nil {
		return err
	}
	isMany := len(found)+len(others) > 1
	if modifier == "-f" && c.isNamedApplication(name) {
		return c.followOnNodes(ctx, "", name, channel, "")
	}
	if nodes := replicaLogNodes(found); modifier == "-f" && len(nodes) > 0 {
		switch {
		case isMany:
			return c.followOnNodes(ctx, strings.Join(nodes, ","), name, channel, "")
		case len(nodes) > 1 || !found[0].IsLocal():
			return c.followOnNodes(ctx, strings.Join(nodes, ","), name, channel, "no-prefix")
		}
	}
	c.emptyLogs = 0
	addressed := c.node
	for _, other := range others {
		c.printDiagnostic("==> %s <==", console.Sanitize(other))
		c.node = c.nodeOfMember(other)
		err := c.tailProcess(ctx, modifier, other, channel)
		c.node = addressed
		if err != nil {
			return err
		}
	}
	for _, r := range found {
		switch {
		case r.Node == "":
			c.failWithHint(exitGeneric, r.Label()+": ERROR (no log file)", r.Label(), r.Reason)
			continue
		case isMany:
			c.printDiagnostic("==> %s <==", console.Sanitize(r.Label()))
		case !r.IsLocal():
			c.advisef("the log of %s is on %s", r.Namespec(), r.Node)
		}
		c.node = c.holderOf(r)
		err := c.tailProcess(ctx, modifier, r.Namespec(), channel)
		c.node = addressed
		if err != nil {
			return err
		}
	}
	if c.emptyLogs > 0 && c.emptyLogs == len(found)+len(others) {
		if len(found) > 0 && found[0].Program.HasBareName || c.isNamedApplication(name) {
			name = strings.TrimSuffix(name, ":*") // A shell may reject the asterisk.
		}
		c.advisef("%s has no output on %s. To see both stdout and stderr, write: logs %s", name, channel,
			shellword.Quote(name))
	}
	return nil
}

// attachReplica implements fg for a name that concerns replicas. For replicas=all, it prefers the server's process.
func (c *control) attachReplica(ctx context.Context, name string) error {
	found, _ := c.replicas.Find(name)
	if i := slices.IndexFunc(found, operation.Replica.IsLocal); i >= 0 && found[i].Program.IsOnAllNodes && !operation.IsSelection(name) {
		found = found[i : i+1]
	}
	switch {
	case len(found) > 1:
		labels := make([]string, len(found))
		for i, r := range found {
			labels[i] = r.Label()
		}
		c.fail(exitGeneric, "%s: ERROR (more than one process: %s)", name, strings.Join(labels, ", "))
	case len(found) == 0 || found[0].State != process.Running.String():
		c.fail(exitGeneric, "ERROR: process not running")
	default:
		c.node = c.holderOf(found[0])
		defer func() { c.node = "" }()
		return c.attach(ctx, found[0].Namespec())
	}
	return nil
}

// followRemote prints the output of a process on another node, line by line, until ctx is canceled.
func (c *control) followRemote(ctx context.Context, node, name string) {
	logs, err := c.commands.find("logs").parse([]string{"-f", "-n", "10", "--no-prefix", "--nodes", node, "--", name})
	if err == nil {
		err = mergeLogs(ctx, c, logs)
	}
	if err != nil && ctx.Err() == nil {
		c.notef("cannot read the output of %s on %s: %s", name, node, errorReason(err))
	}
}
