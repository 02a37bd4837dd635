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

// validateForeground refuses what Supervisor's fg refuses, in its words.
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
	if c.node != "" {
		c.fail(exitGeneric, "ERROR: %s", errElsewhere)
		return nil
	}
	name, err := c.only(ctx, in.names[0])
	if err != nil || name == "" {
		return err
	}
	if l, _ := c.locations.find(name); l.isRemote() {
		c.fail(exitGeneric, "ERROR: process runs on %s; run fg there", strings.Join(l.Running, ", "))
		return nil
	}
	running, err := c.isRunning(ctx, name)
	fault, ok := asFault(err)
	switch {
	case isFault(err, rpc.BadName):
		c.failWithHint(exitGeneric, "ERROR: bad process name supplied", name, groupHint(c.knownProcesses(ctx), name))
	case ok:
		c.say(fault)
	case err != nil:
		return err
	case !running:
		c.fail(exitGeneric, "ERROR: process not running")
	default:
		return c.attach(ctx, name)
	}
	return nil
}

// say tells a fault. Supervisor's shell ends with 0 after those that it knows.
func (c *control) say(fault *rpc.Fault) {
	c.printf("ERROR: %s", faultText(fault))
	if fault.Code == rpc.Forbidden {
		c.exit = exitGeneric
	}
}

func (c *control) isRunning(ctx context.Context, name string) (bool, error) {
	info, err := c.record(ctx, "supervisor.getProcessInfo", name)
	return process.State(info.number("state")) == process.Running, err
}

// attach shows what a process writes and sends it what the user types, until Ctrl-C, the end of the input or of the process.
func (c *control) attach(ctx context.Context, name string) error {
	c.printf("%s", followBanner)
	var streams sync.WaitGroup
	defer streams.Wait()
	following, stop := context.WithCancel(ctx)
	defer stop()
	for _, channel := range []string{"stdout", "stderr"} {
		streams.Go(func() { c.follow(following, "/logtail/"+name+"/"+channel) })
	}
	err := c.typeTo(ctx, name)
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, context.Canceled) {
		c.printf("Exiting foreground")
		return nil
	}
	return err
}

// typeTo sends the user's lines to a process. It returns nil when the process is no more.
func (c *control) typeTo(ctx context.Context, name string) error {
	for {
		line, err := c.console.ReadLine(ctx, "")
		if err != nil {
			return err
		}
		err = c.call(ctx, "supervisor.sendProcessStdin", nil, name, line+"\n")
		if fault, ok := asFault(err); ok && fault.Code != rpc.NotRunning {
			c.say(fault)
			if fault.Code == rpc.NoFile { // The process takes no input, so the line is lost.
				c.exit = exitGeneric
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
