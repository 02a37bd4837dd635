package ctl

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/fallback"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

// progressPause is the delay before each request for the progress of an operation. A quick operation ends before the
// first request.
const progressPause = 100 * time.Millisecond

var restartSoakFlag = flag{
	long:        "soak",
	kind:        rpc.Int,
	isSeconds:   true,
	placeholder: "DURATION",
	description: "halt if a restarted replica does not stay RUNNING for this long",
}

// runVerb implements the commands start, stop, restart, signal and clear.
func runVerb(ctx context.Context, c *control, in *invocation) error {
	var nodes []string
	if c.node != "" {
		nodes = []string{c.node}
	}
	return sendVerb(ctx, c, in, nodes, func(e ops.Event) error { return printEvent(c, e) })
}

// runVerbOnNodes is like runVerb for --nodes. It prefixes each line with its node. The first node that fails
// determines the exit status.
func runVerbOnNodes(ctx context.Context, c *control, in *invocation, nodes []string) error {
	printers := map[string]*control{}
	for _, node := range nodes {
		p := c.forNode(node)
		p.out, p.errOut = nodePrefixer{node: node, w: c.out}, nodePrefixer{node: node, w: c.errOut}
		printers[node] = p
	}
	err := sendVerb(ctx, c, in, nodes, func(e ops.Event) error { return printEvent(cmp.Or(printers[e.Node], c), e) })
	for _, node := range nodes {
		p := printers[node]
		c.failed = c.failed || p.failed
		c.sawUnknownName = c.sawUnknownName || p.sawUnknownName
		c.exitStatus = cmp.Or(c.exitStatus, p.exitStatus)
	}
	return err
}

// nodePrefixer writes the name of a node before each line. Each write must consist of whole lines.
type nodePrefixer struct {
	node string
	w    io.Writer
}

func (p nodePrefixer) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		if _, err := fmt.Fprintf(p.w, "%s %s", p.node, line); err != nil {
			return 0, err
		}
	}
	return len(text), nil
}

// sendVerb turns a command into a request, and passes the resulting events to observe.
func sendVerb(ctx context.Context, c *control, in *invocation, nodes []string, observe func(ops.Event) error) error {
	first := in.firstPatternArg - 1
	soak, _ := in.flagValues[restartSoakFlag.long].(int)
	request := ops.Request{
		Names:             in.names[first:],
		Typed:             in.rawNames,
		Nodes:             nodes,
		IsRolling:         in.isSet("rolling"),
		IsForced:          in.isSet("force"),
		Soak:              soak,
		UsesMaster:        c.cluster() != nil,
		IsServerArbitrary: c.serverNode != "",
	}
	hasLocalNames, err := c.hasLocalNames(ctx, in, request.Names)
	if err != nil {
		return err
	}
	// The client applies local_names itself, because a request cannot carry that option.
	if ops.TraitsOf(in.verb.Method()).Delegates && !hasLocalNames {
		return operate(ctx, c, in.verb, request, observe)
	}
	runner := fallback.NewRunner(c.callNode)
	runner.Observe = observe
	runner.HasLocalNames = hasLocalNames
	runner.FailsIfUnsaved = hasLocalNames
	return runner.Run(ctx, in.verb, request, toAnySlice(in.names[:first])...)
}

// operate asks the daemon to run an operation, and passes its events to observe as they happen. If the server cannot
// run the operation, the client does so.
func operate(ctx context.Context, c *control, verb ops.Verb, request ops.Request, observe func(ops.Event) error) error {
	if err := c.prepareCall(verb.Method()); err != nil {
		return err
	}
	server, calledAt := c.forNode(""), time.Now()
	request.ID = rand.Text()
	var report ops.Report
	answered := make(chan error, 1)
	running, end := context.WithCancel(ctx)
	go func() {
		defer end()
		answered <- server.callOnce(ctx, verb.Method(), &report, request)
	}()
	var observerErr error
	show := func(e ops.Event) {
		if observerErr == nil {
			observerErr = observe(e)
		}
	}
	shown := followProgress(running, server, request.ID, show)
	err := <-answered
	c.changes.recordChange(ops.Traits{StoresSettings: report.StoresSettings})
	if isUpgrading(err) {
		server.interruptedAt = calledAt
	} else if !isFault(err, rpc.UnknownMethod) {
		for _, e := range report.Events[min(len(shown), len(report.Events)):] {
			show(e)
		}
		return cmp.Or(err, observerErr, report.Err())
	}
	runner := fallback.NewRunner(server.callNode)
	runner.FailsIfUnsaved = isUpgrading(err)
	runner.Observe = func(e ops.Event) error {
		isSameStep := func(old ops.Event) bool { return old.Name == e.Name && old.Verb == e.Verb && old.Node == e.Node }
		if e.IsFailure() || !slices.ContainsFunc(shown, isSameStep) {
			show(e)
		}
		return observerErr
	}
	return runner.Run(ctx, verb, request)
}

// followProgress shows the events of a running operation until ctx ends, and returns them. It gives up at an error,
// because the report of the operation has all events too.
func followProgress(ctx context.Context, server *control, id string, show func(ops.Event)) (shown []ops.Event) {
	for {
		if !wakeup.Sleep(ctx, progressPause) {
			return shown
		}
		var events []ops.Event
		options := rpc.Map{{Name: "id", Value: id}, {Name: "seen", Value: len(shown)}}
		if err := server.callOnce(ctx, ops.ProgressMethod, &events, options); err != nil {
			return shown
		}
		for _, e := range events {
			show(e)
		}
		shown = append(shown, events...)
	}
}
