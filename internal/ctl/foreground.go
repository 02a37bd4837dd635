package ctl

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// validateForeground checks the arguments of fg, with the same messages as Supervisor.
func validateForeground(in *invocation) *usageError {
	switch {
	case len(in.names) == 0:
		return originalError(exitGeneric, "ERROR: no process name supplied").withHelp()
	case len(in.names) > 1:
		return originalError(exitGeneric, "ERROR: too many process names supplied")
	}
	return nil
}

func foreground(ctx context.Context, c *control, in *invocation) error {
	if c.node != "" && c.cluster() == nil {
		c.fail(exitGeneric, "ERROR: %s", errLocalOnly)
		return nil
	}
	name, err := c.resolveSingleName(ctx, in.names[0])
	if err != nil || name == "" {
		return err
	}
	if c.replicas.Has(name) {
		return c.attachReplica(ctx, name)
	}
	switch members := c.namedMembers(name); {
	case len(members) > 1:
		c.fail(exitGeneric, "%s: ERROR (more than one process: %s)", name, strings.Join(members, ", "))
		return nil
	case len(members) == 1:
		addressed := c.node
		defer func() { c.node = addressed }()
		name, c.node = members[0], c.nodeOfMember(members[0])
	}
	if l, _ := c.locations.Find(name); l.IsRemote() && c.node == "" {
		c.fail(exitGeneric, "ERROR: process runs on %s; run fg there", strings.Join(l.Running, ", "))
		return nil
	}
	running, err := c.isRunning(ctx, name)
	fault, ok := asFault(err)
	switch {
	case isFault(err, rpc.BadName):
		c.failUnknownName(exitGeneric, "ERROR: bad process name supplied")
	case ok:
		c.printForegroundFault(fault)
	case err != nil:
		return err
	case !running:
		c.fail(exitGeneric, "ERROR: process not running")
	default:
		return c.attach(ctx, name)
	}
	return nil
}

// printForegroundFault prints an RPC fault during fg. As in Supervisor, the exit status stays 0, except for
// Forbidden, which Supervisor does not have.
func (c *control) printForegroundFault(fault *rpc.Fault) {
	c.printf("ERROR: %s", faultText(fault))
	if fault.Code == rpc.Forbidden {
		c.exitStatus = exitGeneric
	}
}

func (c *control) isRunning(ctx context.Context, name string) (bool, error) {
	info, err := c.callRecord(ctx, "supervisor.getProcessInfo", name)
	return process.State(info.number("state")) == process.Running, err
}

// attach prints the output of a process, and forwards the user's input to it. It returns after Ctrl-C, at the
// end of the input, or when the process has exited.
func (c *control) attach(ctx context.Context, name string) error {
	c.printf("%s", followBanner)
	var streams sync.WaitGroup
	defer streams.Wait()
	following, stop := context.WithCancel(ctx)
	defer stop()
	if node := c.node; node != "" {
		server := c.forNode("")
		streams.Go(func() { server.followRemote(following, node, name) })
	} else {
		for _, channel := range []string{"stdout", "stderr"} {
			streams.Go(func() { c.followLog(following, "/logtail/"+name+"/"+channel) })
		}
	}
	err := c.forwardInput(ctx, name)
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, context.Canceled) {
		c.printf("Exiting foreground")
		return nil
	}
	return err
}

// forwardInput sends the user's lines to the standard input of a process. It returns nil once the process has
// exited or rejects the input.
func (c *control) forwardInput(ctx context.Context, name string) error {
	for {
		line, err := c.console.ReadLine(ctx, "")
		if err != nil {
			return err
		}
		err = c.call(ctx, "supervisor.sendProcessStdin", nil, name, line+"\n")
		if fault, ok := asFault(err); ok && fault.Code != rpc.NotRunning {
			c.printForegroundFault(fault)
			if fault.Code == rpc.NoFile { // The process takes no input, so the line is lost.
				c.exitStatus = exitGeneric
			}
			return nil
		}
		running := false
		if err == nil {
			running, err = c.isRunning(ctx, name)
		}
		switch {
		case err != nil && !isFault(err, rpc.NotRunning):
			return err
		case !running:
			c.printf("Process got killed")
			return nil
		}
	}
}
