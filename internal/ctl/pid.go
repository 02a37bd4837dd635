package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/rpc"
)

func pid(ctx context.Context, c *control, in *invocation) error {
	names := in.names
	switch {
	case len(names) == 0:
		var pid any
		if err := c.call(ctx, "supervisor.getPID", &pid); err != nil {
			return err
		}
		c.printf("%s", pyStr(pid))
		return nil
	case slices.Contains(names, "all"):
		infos, err := c.allProcesses(ctx)
		for _, info := range infos {
			c.printf("%s", info.text("pid"))
		}
		return err
	}
	for _, name := range names {
		if err := c.pidOf(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func (c *control) pidOf(ctx context.Context, name string) error {
	if c.replicas.Has(name) || c.isNamedApplication(name) {
		return c.printReplicaPIDs(ctx, name)
	}
	node := c.nodeOfMember(name)
	info, err := c.forNode(node).callRecord(ctx, "supervisor.getProcessInfo", name)
	switch {
	case isFault(err, rpc.BadName):
		c.failUnknownName(exitGeneric, "No such process %s", name)
		return nil
	case err != nil:
		return err
	}
	c.printf("%s", info.text("pid"))
	if info.number("pid") == 0 {
		c.exitStatus = exitNotRunning
		c.noteRemote(ctx, name)
	} else if node != c.node {
		c.notef("%s runs on %s", name, node)
	}
	return nil
}

// noteRemote names the nodes of a managed process that runs elsewhere. pid does not follow the process there, because
// a script would send its signal to an unrelated process of this host.
func (c *control) noteRemote(ctx context.Context, name string) {
	if c.node != "" {
		return
	}
	all, _ := c.locate(ctx) // An error only means that there is no note.
	if l, _ := all.Find(name); l.IsRemote() {
		c.advisef("%s runs on %s: add --nodes %s", name, strings.Join(l.Running, ", "),
			shellword.Quote(strings.Join(l.Running, ",")))
	}
}

// printReplicaPIDs implements pid for a name that concerns replicas or a named application. It names other nodes on
// standard error, because a process ID means something else on this host.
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
			c.printHint(r.Label(), r.Reason)
		} else if !r.IsLocal() {
			c.notef("%s runs on %s", r.Namespec(), r.Node)
		}
	}
	return err
}
