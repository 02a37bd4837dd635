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

// maxParallelCalls limits the requests that one command has under way.
const maxParallelCalls = 32

// route says on which node an action on one process is carried out, or why it is not.
type route struct {
	name    string
	node    string // "" is the server
	refusal string // "" if the action may be carried out
	// isOptional marks a refusal that is no failure if the user has named a whole group or all.
	isOptional bool
}

// routeOf decides where an action on a process is carried out. An action on a managed process goes to the node that
// runs it, unless the user has chosen nodes. No action starts a second copy.
func (c *control) routeOf(a action, name string) route {
	r := route{name: name, node: c.node}
	l, isManaged := c.locations.find(name)
	here := cmp.Or(c.node, l.Server)
	nodes := strings.Join(l.Running, ", ")
	switch {
	case !isManaged, c.node != "" && !a.starts:
	case a.starts && len(l.movedTo) > 0:
		r.refusal = "meanwhile started on " + strings.Join(l.movedTo, ", ")
	case slices.Contains(l.Running, here):
	case len(l.Running) > 0 && (!a.follows || a.isConfined || c.node != ""):
		r.refusal = "already running on " + nodes
		r.isOptional = true
	case len(l.Running) == 1:
		r.node = l.Running[0]
	case len(l.Running) > 1:
		r.refusal = "it runs on " + nodes + "; choose with --nodes"
	case a.isConfined && a.followsLast && l.Last != here:
		r.refusal = "managed, and not running on this node"
		r.isOptional = true
	case c.isOneOfMany && !(a.followsLast && l.Last == here):
		r.refusal = "it must run only once; name one node with --nodes"
		r.isOptional = a.follows
	case l.Doubt != "" && c.node == "":
		r.refusal = "cannot tell where it runs: " + l.Doubt + "; try again later, or choose a node with --nodes"
	case a.followsLast && c.node == "" && l.Last != here:
		r.node = l.Last
	}
	return r
}

// announce tells the user if an action goes to another node, or leaves further copies of the process alone.
func (c *control) announce(a action, r route) {
	l, _ := c.locations.find(r.name)
	switch {
	case c.node != "":
	case r.node != "" && len(l.Running) == 0:
		c.notef("%s ran last on %s", r.name, r.node)
	case a.starts && a.follows: // the stop of a restart has announced the node
	case r.node != "":
		c.notef("%s runs on %s", r.name, r.node)
	case len(l.Running) > 1:
		c.notef("%s runs on %s; this command acts only on %s", r.name, strings.Join(l.Running, ", "), l.Server)
	}
}

// reportRefusal prints why an action is not carried out, and makes the command fail.
func (c *control) reportRefusal(a action, r route) {
	if !a.precedesStart {
		c.fail(exitGeneric, "%s: ERROR (%s)", process.ParseNamespec(r.name), console.Sanitize(r.refusal))
	}
}

// callRoute carries out an action on one process, and returns its result as a fault. A node that does not answer is a
// failure of this process only, so that a restart still starts the others again.
func (c *control) callRoute(ctx context.Context, a action, r route) (rpc.Fault, error) {
	var err error
	success := rpc.Fault{Code: rpc.Success}
	if a.starts && c.isUnnamedJob(r.name) {
		err = c.on(r.node).call(ctx, "ops.resumeJob", &success.Text, r.name)
		success.Text = "OK; " + success.Text // as in a result of startAllProcesses
	} else {
		err = c.on(r.node).call(ctx, a.one, nil, append([]any{r.name}, a.args...)...)
	}
	fault, isFault := asFault(err)
	switch {
	case err == nil:
		return success, nil
	case isFault && fault.Code != rpc.UnknownMethod, isFault && r.node == c.node:
		return *fault, nil
	case isFault: // Supvisors has no ops.on
		return rpc.Fault{Code: codeUnreachable, Text: "it runs on " + r.node + "; run the command there"}, nil
	case r.node != c.node && ctx.Err() == nil:
		return rpc.Fault{Code: codeUnreachable, Text: err.Error()}, nil
	}
	return rpc.Fault{}, err
}

// codeUnreachable is the result of an action that the server could not pass on to another node. No server sends it.
const codeUnreachable = -1

// planRoutes returns the routes for all processes or for a group. It returns nil if Supervisor's method for many
// processes does the right thing. The word all stands for the processes of one node, and never reaches other nodes.
func (c *control) planRoutes(ctx context.Context, a action, word string) ([]route, error) {
	isAll := word == "all"
	a.isConfined = isAll
	var special []route
	for _, name := range c.locations.names(func(l location) bool { return selects(word, shortName(l.Group, l.Name)) }) {
		if r := c.routeOf(a, name); r.node != c.node || r.refusal != "" {
			special = append(special, r)
		} else {
			c.announce(a, r)
		}
	}
	if len(special) == 0 {
		return nil, nil
	}
	if isAll && !a.starts {
		if !a.precedesStart {
			c.notef("all means the processes of this node; managed processes on other nodes are left alone")
		}
		return nil, nil
	}
	local, err := c.localMembers(ctx, word)
	if err != nil {
		return nil, err
	}
	var routes []route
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

// actOnRoutes carries out an action on many processes, in the order of their start sequence or, for a stop, in the
// reverse order. The processes with the same number are handled in parallel.
func (c *control) actOnRoutes(ctx context.Context, a action, routes []route) error {
	if a.one == stopAction.one {
		slices.Reverse(routes)
	}
	var batch []route
	for i, r := range routes {
		switch {
		case r.refusal == "":
			batch = append(batch, r)
		case r.isOptional:
			c.notef("%s: skipped (%s)", r.name, r.refusal)
		default:
			c.reportRefusal(a, r)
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

// actInParallel prints the results in the order of the routes. Like Supervisor's methods for many processes, it omits
// the processes for which there was nothing to do.
func (c *control) actInParallel(ctx context.Context, a action, routes []route) error {
	results := make([]rpc.Fault, len(routes))
	errs := make([]error, len(routes))
	inParallel(len(routes), func(i int) { results[i], errs[i] = c.callRoute(ctx, a, routes[i]) })
	for i, r := range routes {
		if errs[i] != nil || results[i].Code == rpc.NotRunning || results[i].Code == rpc.AlreadyStarted {
			continue
		}
		if r.node != c.node {
			c.announce(a, r)
		}
		errs[i] = c.printResult(a, r.name, results[i].Code, results[i].Text)
	}
	return cmp.Or(errs...)
}
