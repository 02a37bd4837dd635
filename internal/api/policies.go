package api

import (
	"context"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// policy lists the authorization checks that a method needs in addition to the role in its Access field. The
// zero value suits a method that acts only on this node, or that calls methods on other nodes, which authorize
// those calls themselves.
type policy struct {
	// needsVerifiedCaller reports whether a call reveals files of the host, runs a binary or issues credentials.
	// See [auth.RequireVerified].
	needsVerifiedCaller func(rpc.Args) bool
	// affects returns the nodes on which the cluster may execute the call. Each of them must authorize the
	// caller.
	affects func(call) processesByNode
	// coversGroup reports whether the call starts or stops all of this node's processes in a group. Such a call leaves
	// out the jobs whose schedule the caller may not change in the whole cluster.
	coversGroup func(args rpc.Args, group string) bool
}

// policies maps method names to the checks that depend on the arguments of a call.
var policies = map[string]policy{
	"supvisors.start_application":   {affects: nodesThatHaveProcesses},
	"supvisors.restart_application": {affects: nodesThatHaveProcesses},
	"supvisors.stop_application":    {affects: nodesThatRunProcesses},
	"supvisors.start_process":       {affects: nodesThatHaveProcesses},
	"supvisors.start_any_process":   {affects: nodesThatHaveProcesses},
	"supvisors.restart_process":     {affects: nodesThatHaveProcesses},
	"supvisors.stop_process":        {affects: nodesThatRunProcesses},
	"supvisors.start_args":          {affects: nodesThatShareArgs},
	scaleMethod:                     {affects: nodesOfScale},
	rebalanceMethod:                 {affects: nodesOfRebalance},
	startReplicasMethod:             {affects: nodesOfReplicaControl},
	stopReplicasMethod:              {affects: nodesOfReplicaControl},
	restartReplicasMethod:           {affects: nodesOfReplicaControl},
	"ops.resumeJob":                 {affects: nodesOfNamedProcess},
	"ops.upgrade":                   {needsVerifiedCaller: func(a rpc.Args) bool { return a.String(0) != "" }},
	"ops.plan": {needsVerifiedCaller: func(a rpc.Args) bool {
		return param.Option[string](a, "file") != ""
	}},

	"supervisor.startProcess":      {affects: nodesOfNamedProcess, coversGroup: isWildcardGroup},
	"supervisor.stopProcess":       {affects: nodesOfNamedProcess, coversGroup: isWildcardGroup},
	"supervisor.startProcessGroup": {coversGroup: isNamedGroup},
	"supervisor.stopProcessGroup":  {coversGroup: isNamedGroup},
	"supervisor.startAllProcesses": {coversGroup: everyGroup},
	"supervisor.stopAllProcesses":  {coversGroup: everyGroup},
}

// policyOf returns the checks of a method, including those that follow from its traits.
func policyOf(method string) policy {
	p, traits := policies[method], ops.TraitsOf(method)
	if traits.AffectsAllNodes {
		p.affects = allNodes
	}
	if traits.IssuesCredentials {
		p.needsVerifiedCaller = everyCall
	}
	return p
}

func everyCall(rpc.Args) bool { return true }

// call holds the arguments of one RPC call, together with the cluster view at the time of the call.
type call struct {
	ctx    context.Context
	view   *cluster.View
	owners Owners // owners is nil if the node has no leases.
	method *rpc.Method
	args   rpc.Args
}

// processesByNode maps identifiers of nodes to names of processes. An empty list stands for the whole node.
type processesByNode map[string][]string

// addConfigured adds a process to each node that has it in its configuration.
func (nodes processesByNode) addConfigured(p *cluster.ProcessView) {
	for _, at := range p.Infos {
		nodes[at.Identifier] = append(nodes[at.Identifier], p.Namespec.String())
	}
}

func allNodes(c call) processesByNode {
	nodes := processesByNode{}
	for _, node := range c.view.Instances {
		if node.Availability != cluster.Gone {
			nodes[node.Identifier] = nil
		}
	}
	return nodes
}

func nodesThatHaveProcesses(c call) processesByNode {
	nodes := c.replicaHolders()
	for _, p := range c.processes() {
		nodes.addConfigured(p)
	}
	return nodes
}

func nodesThatRunProcesses(c call) processesByNode {
	nodes := c.replicaHolders()
	for _, p := range c.processes() {
		if p.IsJob() && !p.IsReplica {
			nodes.addConfigured(p) // A stop also ends the schedule on the nodes where the job is idle.
			continue
		}
		for _, identifier := range p.Running {
			nodes[identifier] = append(nodes[identifier], p.Namespec.String())
		}
	}
	return nodes
}

// nodesThatShareArgs returns the nodes that a local start with extra arguments affects. The cluster remembers
// the arguments, and uses them on any node that restarts the process after a failure.
func nodesThatShareArgs(c call) processesByNode {
	if stringArg(c.method, c.args, param.ExtraArgs.Name) == "" {
		return nodesOfNamedProcess(c)
	}
	return nodesThatHaveProcesses(c)
}

// processes returns the processes that the call names. It returns nil for an unknown name, which the method
// handler reports later.
func (c call) processes() []*cluster.ProcessView {
	if name := stringArg(c.method, c.args, param.Application.Name); name != "" {
		if app := c.view.Application(name); app != nil {
			return app.Processes
		}
		return nil
	}
	if name := stringArg(c.method, c.args, param.Namespec.Name); name != "" {
		found, _ := supvisors.FindProcesses(c.view, name)
		return found
	}
	if c.method.Name == "supvisors.start_any_process" {
		return c.candidates(stringArg(c.method, c.args, "regex"))
	}
	return nil
}

// candidates returns the stopped processes that match regex and that the caller may access. start_any_process
// chooses among them.
func (c call) candidates(regex string) (found []*cluster.ProcessView) {
	pattern, err := supvisors.CompileRegex(regex)
	if err != nil {
		return nil
	}
	matches := pattern.Searcher(supvisors.RegexTimeout)
	client := caller.From(c.ctx)
	for _, app := range c.view.Applications {
		for _, p := range app.Processes {
			name := p.Namespec.String()
			if !p.State.IsRunning() && client.MayAccess(name) && matches(name) {
				found = append(found, p)
			}
		}
	}
	return found
}
