package ctl

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
)

// nodeScope says which nodes a command concerns if the client uses a context. The server is then an arbitrary node, so
// no result may depend on it.
type nodeScope int

const (
	scopeCluster  nodeScope = iota // Any node answers for the whole cluster.
	scopeClient                    // The command needs no daemon.
	scopeAllNodes                  // The command reads from every node.
	scopeProcess                   // The command goes to the nodes of the named processes.
	scopeDaemon                    // The user must choose the nodes.
)

func (cmd *command) defaultScope() nodeScope {
	switch cmd.name {
	case "login", "logout", "context", "help", "passwd", "completion", "open", "quit", "exit", "EOF", "init",
		"mcp", "token", "secret": // These three dispatch further commands.
		return scopeClient
	case "status", "logs", "history", "crashes", "crash", "doctor", "plan", "avail", "version", "local_status",
		"stats_status", "maintail":
		return scopeAllNodes
	case "start", "stop", "restart", "signal", "pid", "tail", "clear", "fg":
		return scopeProcess
	case "shutdown", "reload", "upgrade", "update", "reread", "add", "remove", "backup", "audit",
		"notify-test", "start_args", "enable", "disable", "update_numprocs", "lazy_update_numprocs", "loglevel",
		"enable_stats", "disable_stats", "stats_period":
		return scopeDaemon
	}
	return scopeCluster
}

func (in *invocation) scope() nodeScope {
	switch {
	case in.name == "version" && in.isSet("client"):
		return scopeClient
	case in.name == "audit" && len(in.names) > 1: // The file says which node it is from.
		return scopeCluster
	case in.name == "pid" && len(in.names) == 0, in.strategies != nil && in.names[0] == "LOCAL":
		return scopeDaemon
	case in.name == "maintail" && in.modifier == "-f": // No node forwards this stream for another node.
		return scopeDaemon
	}
	return in.defaultScope()
}

// takesNodesWithContext reports whether a command has --nodes only if the client uses a context. Without a context,
// the command concerns the server, and keeps Supervisor's refusal of further words.
func (cmd *command) takesNodesWithContext() bool {
	s := cmd.defaultScope()
	return (s == scopeDaemon || s == scopeAllNodes || slices.Contains(cmd.strategies, "LOCAL")) &&
		!slices.ContainsFunc(cmd.flags, func(f flag) bool { return f.long == nodesFlag.long })
}

// adaptToTarget returns a command with the flags that it has for the current target.
func (c *control) adaptToTarget(cmd *command) *command {
	if c.cluster() == nil || !cmd.takesNodesWithContext() {
		return cmd
	}
	adapted, nodes := *cmd, nodesFlag
	nodes.isLocal = true
	adapted.flags = append(slices.Clip(cmd.flags), nodes)
	adapted.isClusterWide = cmd.strategies != nil
	return &adapted
}

// dispatchToTarget runs a valid command on the daemon or the context that the user has chosen.
func (c *control) dispatchToTarget(ctx context.Context, in *invocation) error {
	c.announce, c.serverNode = nil, ""
	if c.target.isAmbiguous && !in.isSet("plan") {
		c.announce = sync.OnceFunc(func() { c.notef("acting on %s", c.target.label) })
	}
	switch {
	case in.scope() == scopeClient:
		return c.execute(ctx, *in)
	case c.cluster() == nil:
		return c.dispatchToNodes(ctx, in)
	}
	c.warnOfUnusedLocalNames(in)
	unknownBefore := c.cluster().UnknownResults()
	err := c.dispatchToCluster(ctx, in)
	if status, text := explainFailover(err); text != "" {
		c.failOnStderr(status, "%s: %s: %s", in.name, c.target.label, text)
		c.exitStatus = cmp.Or(in.usageStatus, status)
		err = nil
	}
	// Many commands print an error themselves, and continue with the next name. The status of run is the remote one.
	if c.cluster().UnknownResults() > unknownBefore && in.usageStatus == 0 {
		c.exitStatus = exitStatusUnknown
	}
	return err
}

// explainFailover returns the exit status and the message for an error of a client.Cluster, or else 0 and "".
func explainFailover(err error) (status int, text string) {
	if unknown, ok := errors.AsType[*client.UnknownResultError](err); ok {
		return exitStatusUnknown, unknown.Error()
	}
	switch unavailable, ok := errors.AsType[*client.UnavailableError](err); {
	case !ok:
		return exitSuccess, ""
	case unavailable.IsLoginRefused:
		return exitGeneric, unavailable.Error()
	default:
		return exitStatusUnknown, unavailable.Error()
	}
}

func (c *control) dispatchToCluster(ctx context.Context, in *invocation) error {
	if in.awaitsServer {
		return c.dispatchToNodes(ctx, in)
	}
	nodes, err := c.cluster().Connect(ctx)
	if err != nil {
		return err
	}
	if len(nodes) > 1 {
		c.serverNode = nodes[0].Name
	}
	switch s := in.scope(); {
	case in.text("nodes") != "":
		return c.runOnChosenNodes(ctx, in)
	case len(nodes) == 1, s == scopeCluster:
		return c.dispatchToNodes(ctx, in)
	case s == scopeAllNodes:
		return c.readFromAllNodes(ctx, in)
	case s == scopeProcess && !slices.Contains(in.names, "all"):
		return c.runWhereProcessesAre(ctx, in)
	case s == scopeProcess:
		c.requireNodes(in, "the name all means the processes of one node", nodeNames(nodes))
	default:
		if hint := c.undeployHint(ctx, in); hint != "" {
			c.failOnStderr(exitInvalidArgs, "%s: %s", in.name, hint)
			return nil
		}
		c.requireNodes(in, "this command acts on one node", nodeNames(nodes))
	}
	return nil
}

func (c *control) requireNodes(in *invocation, reason string, nodes []string) {
	c.failOnStderr(exitInvalidArgs, "%s: %s; choose among %s with --nodes", in.name, reason, strings.Join(nodes, ", "))
}

// runOnChosenNodes runs a command with --nodes in a context.
func (c *control) runOnChosenNodes(ctx context.Context, in *invocation) error {
	// No node forwards these downloads for another node.
	isDirect := in.name == "backup" || in.name == "audit" || in.name == "maintail" && in.modifier == "-f"
	if !isDirect && !slices.Contains([]string{"fg", "shutdown", "reload", "notify-test"}, in.name) {
		return c.dispatchToNodes(ctx, in)
	}
	nodes, err := c.reachableNodes(ctx, in.text("nodes"))
	switch {
	case err != nil || len(nodes) == 0:
		return err
	case (isDirect || in.name == "fg") && len(nodes) > 1:
		c.requireNodes(in, "this command works on one node at a time", nodes)
		return nil
	case isDirect:
		direct := *c
		direct.target.cluster = c.cluster().Only(nodes[0])
		defer direct.cluster().Close()
		err := direct.execute(ctx, *in)
		c.exitStatus, c.failed = direct.exitStatus, direct.failed
		return err
	case in.name == "fg":
		c.node = nodes[0]
		defer func() { c.node = "" }()
		return c.execute(ctx, *in)
	}
	// The server comes last, because it cannot forward calls after its own shutdown.
	if i := slices.Index(nodes, c.serverNode); i >= 0 {
		nodes = append(slices.Delete(nodes, i, i+1), c.serverNode)
	}
	for _, node := range nodes {
		if err := c.runOnNodes(ctx, in, []string{node}, len(nodes) > 1); err != nil {
			return err
		}
	}
	return nil
}

// readFromAllNodes runs a command that reads on all nodes that respond.
func (c *control) readFromAllNodes(ctx context.Context, in *invocation) error {
	if in.name == "doctor" { // A node that is down is one of its findings.
		in.set(&nodesFlag, "all")
		return c.dispatchToNodes(ctx, in)
	}
	if slices.Contains([]string{"logs", "history", "crash", "crashes"}, in.name) { // evidenceNodes chooses their nodes.
		return c.dispatchToNodes(ctx, in)
	}
	if in.name == "status" && c.showsManagedOnce(in) {
		return showAllNodes(ctx, c, in)
	}
	responses, isComplete, err := c.callAllNodes(ctx, "supervisor.getState")
	if err != nil {
		return err
	}
	nodes := answeringNodes(responses)
	if in.name == "status" {
		return clusterStatus(ctx, c, in, nodes, isComplete)
	}
	in.set(&nodesFlag, strings.Join(nodes, ","))
	return c.dispatchToNodes(ctx, in)
}

// callAllNodes calls a method on every node, and returns the responses with a value. It warns of each other node.
func (c *control) callAllNodes(
	ctx context.Context, method string,
) (responses []ops.NodeAnswer, isComplete bool, err error) {
	all, err := fetch[[]ops.NodeAnswer](ctx, c, "ops.on", "all", method)
	for _, response := range all {
		if text := response.Error; text != "" {
			c.notef("warning: %s is left out: %s", response.Node, text)
		} else {
			responses = append(responses, response)
		}
	}
	return responses, len(responses) == len(all), err
}

func answeringNodes(responses []ops.NodeAnswer) []string {
	return nodesOf(responses, func(a ops.NodeAnswer) string { return a.Node })
}

// nodesOf returns the sorted nodes of the elements of a list, without duplicates.
func nodesOf[T any](list []T, node func(T) string) []string {
	var nodes []string
	for _, r := range list {
		nodes = append(nodes, node(r))
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
