package ctl

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// maxParallelCalls limits the number of concurrent requests of one command.
const maxParallelCalls = 32

// route says on which node an action on one process runs, or why the action is rejected.
type route struct {
	name      string
	node      string // An empty node means the server.
	rejection string // rejection is empty if the action may run.
	// isOptional marks a rejection that does not count as a failure if the user has selected a whole group or
	// "all".
	isOptional bool
	// viaMaster is set if the Master chooses the node for a start.
	viaMaster bool
}

// routeOf decides where an action on a process is carried out. An action on a managed process goes to the node that
// runs it, unless the user has chosen nodes. No action starts a second copy.
func (c *control) routeOf(a action, name string) route {
	r := route{name: name, node: c.node}
	l, isManaged := c.locations.find(name)
	here := cmp.Or(c.node, l.Server)
	nodes := strings.Join(l.Running, ", ")
	isClusterWide := c.cluster() != nil && c.node == ""
	switch {
	case !isManaged, c.node != "" && !a.startsProcess:
	case a.startsProcess && len(l.movedTo) > 0:
		r.rejection = "meanwhile started on " + strings.Join(l.movedTo, ", ")
	case isClusterWide && len(l.Running) == 1 && c.serverNode != "":
		r.node = l.Running[0]
	case isClusterWide && len(l.Running) == 0 && a.startsProcess && l.Doubt == "":
		r.viaMaster = true
	case slices.Contains(l.Running, here):
	case len(l.Running) > 0 && (!a.followsProcess || a.isConfined || c.node != ""):
		r.rejection = "already running on " + nodes
		r.isOptional = true
	case len(l.Running) == 1:
		r.node = l.Running[0]
	case len(l.Running) > 1:
		r.rejection = "it runs on " + nodes + "; choose with --nodes"
	case a.isConfined && a.followsLastNode && l.Last != here:
		r.rejection = "managed, and not running on this node"
		r.isOptional = true
	case c.isOneOfMany && !(a.followsLastNode && l.Last == here):
		r.rejection = "it must run only once; name one node with --nodes"
		r.isOptional = a.followsProcess
	case l.Doubt != "" && c.node == "":
		r.rejection = "cannot tell where it runs: " + l.Doubt + "; try again later, or choose a node with --nodes"
	case a.followsLastNode && c.node == "" && l.Last != here:
		r.node = l.Last
	}
	if a.startsProcess && c.isUnnamedJob(name) { // The start only resumes a schedule, so it makes no second copy.
		return route{name: name, node: r.node}
	}
	return r
}

// announceRoute prints a note if an action goes to another node, or if it skips further copies of the process.
func (c *control) announceRoute(a action, r route) {
	l, _ := c.locations.find(r.name)
	switch {
	case c.node != "":
	case r.node != "" && len(l.Running) == 0:
		c.notef("%s ran last on %s", r.name, r.node)
	case a.startsProcess && a.followsProcess: // The stop half of the restart has already named the node.
	case r.node != "":
		c.notef("%s runs on %s", r.name, r.node)
	case len(l.Running) > 1:
		c.notef("%s runs on %s; this command acts only on %s", r.name, strings.Join(l.Running, ", "), l.Server)
	}
}

// reportRejectedRoute prints why an action was rejected, and makes the command fail.
func (c *control) reportRejectedRoute(a action, r route) {
	if !a.precedesStart {
		c.fail(exitGeneric, "%s: ERROR (%s)", process.ParseNamespec(r.name), console.Sanitize(r.rejection))
	}
}

// callRoute performs an action on one process, and returns its result code as a fault. An unreachable node
// counts as a failure of only this process, so that a restart still starts the other processes again.
func (c *control) callRoute(ctx context.Context, a action, r route) (rpc.Fault, error) {
	var err error
	success := rpc.Fault{Code: rpc.Success}
	if a.startsProcess && c.isUnnamedJob(r.name) {
		success.Text, err = c.resumeJob(ctx, r)
		success.Text = "OK; " + success.Text // The results of startAllProcesses have the same format.
	} else if r.viaMaster {
		err = c.startThroughMaster(ctx, r.name)
	} else {
		err = c.forNode(r.node).call(ctx, a.processMethod, nil, append([]any{r.name}, a.args...)...)
	}
	fault, isFault := asFault(err)
	_, isManaged := c.locations.find(r.name)
	switch {
	case err == nil:
		return success, nil
	case isFault && fault.Code == rpc.BadName && isManaged && c.cluster() != nil && r.node == "" && !a.startsProcess:
		return rpc.Fault{Code: rpc.NotRunning}, nil // The process runs nowhere, and only other nodes have it.
	case isFault && fault.Code != rpc.UnknownMethod, isFault && r.node == c.node:
		return *fault, nil
	case isFault: // The original Supvisors lacks ops.on, so it cannot forward the call.
		return rpc.Fault{Code: codeUnreachable, Text: "it runs on " + r.node + "; run the command there"}, nil
	case r.node != c.node && ctx.Err() == nil:
		return rpc.Fault{Code: codeUnreachable, Text: err.Error()}, nil
	}
	return rpc.Fault{}, err
}

// codeUnreachable is the result of an action that the server could not complete on another node. The text of such a
// result is the reason. No server sends this code.
const codeUnreachable = -1

// planRoutes returns a route for each process that "all" or "group:*" selects. It returns nil if a single call
// of Supervisor's method for a group or for all processes suffices. "all" selects only the processes of one
// node. The routes omit the replicas in c.replicas.
func (c *control) planRoutes(ctx context.Context, a action, word string) ([]route, error) {
	isAll := word == "all"
	a.isConfined = isAll
	var special []route
	for _, name := range c.locations.names(func(l location) bool { return selects(word, shortName(l.Group, l.Name)) }) {
		if r := c.routeOf(a, name); r.node != c.node || r.rejection != "" || r.viaMaster {
			special = append(special, r)
		} else {
			c.announceRoute(a, r)
		}
	}
	hasReplicas := c.replicas.has(word)
	if len(special) == 0 && !hasReplicas {
		return nil, nil
	}
	if isAll && !a.startsProcess && !hasReplicas {
		if !a.precedesStart {
			c.notef("all means the processes of this node; managed processes on other nodes are left alone")
		}
		return nil, nil
	}
	local, err := c.localMembers(ctx, word)
	if err != nil {
		return nil, err
	}
	// The replicas have stopped already, and the method for the group keeps the stop order of the other processes.
	if len(special) == 0 && len(local) > 0 && a.groupMethod == stopAction.groupMethod && !a.precedesStart {
		return nil, nil
	}
	routes := []route{}
	for _, name := range local {
		routes = append(routes, c.routeOf(a, name))
	}
	for _, r := range special {
		if !isAll && !slices.Contains(local, r.name) {
			routes = append(routes, r)
		}
	}
	slices.SortStableFunc(routes, func(x, y route) int { return cmp.Compare(c.sequenceOf(x), c.sequenceOf(y)) })
	return routes, nil
}

func (c *control) sequenceOf(r route) int { return c.locations[r.name].StartSequence }

// actOnRoutes performs an action on many processes in the order of their start sequence, or in reverse order
// for a stop. Processes with the same sequence number are handled in parallel.
func (c *control) actOnRoutes(ctx context.Context, a action, routes []route) error {
	if a.processMethod == stopAction.processMethod {
		slices.Reverse(routes)
	}
	var batch []route
	for i, r := range routes {
		switch {
		case r.rejection == "":
			batch = append(batch, r)
		case r.isOptional && !a.precedesStart:
			c.notef("%s: skipped (%s)", r.name, r.rejection)
		default:
			c.reportRejectedRoute(a, r)
		}
		if i+1 < len(routes) && c.sequenceOf(routes[i+1]) == c.sequenceOf(r) {
			continue
		}
		if err := c.actInParallel(ctx, a, batch); err != nil {
			return err
		}
		batch = nil
	}
	return nil
}

// actInParallel performs an action on all routes concurrently, and prints the results in order. Like
// Supervisor's methods for many processes, it omits processes that were already started or stopped.
func (c *control) actInParallel(ctx context.Context, a action, routes []route) error {
	results := make([]rpc.Fault, len(routes))
	errs := make([]error, len(routes))
	inParallel(len(routes), func(i int) { results[i], errs[i] = c.callRoute(ctx, a, routes[i]) })
	for i, r := range routes {
		if errs[i] != nil || results[i].Code == rpc.NotRunning || results[i].Code == rpc.AlreadyStarted {
			continue
		}
		if r.node != c.node {
			c.announceRoute(a, r)
		}
		errs[i] = c.printResult(a, r.name, results[i].Code, results[i].Text)
	}
	return cmp.Or(errs...)
}
