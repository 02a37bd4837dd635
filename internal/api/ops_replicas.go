package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// This file has the methods with which a client finds, starts, stops and restarts replicas on any node.

const (
	replicasMethod        = "ops.replicas"
	startReplicasMethod   = "ops.start_replicas"
	stopReplicasMethod    = "ops.stop_replicas"
	restartReplicasMethod = "ops.restart_replicas"
)

// ReplicatedProgram is an element of the result of ops.replicas.
type ReplicatedProgram struct {
	Group        string `xmlrpc:"group"`
	Name         string `xmlrpc:"name"`
	IsJob        bool   `xmlrpc:"job"`
	IsOnAllNodes bool   `xmlrpc:"all"`
	// IsUneven is true if a rebalance would move a replica.
	IsUneven bool `xmlrpc:"uneven"`
	// HasBareName is true if the name of the group alone stands for all its processes, as that of an app does.
	HasBareName bool `xmlrpc:"bare_name"`
	// IsManualTask is true if a start or restart of the whole application leaves the program alone.
	IsManualTask bool `xmlrpc:"manual_task,omitempty"`
	// IsTask is true for every manual task, even if it has the name of its group.
	IsTask bool `xmlrpc:"task,omitempty"`
	// Server is the nick of the node that produced this result.
	Server string `xmlrpc:"server"`
	// Nodes lists the nicks of the nodes that have the program, and that the caller may use.
	Nodes    []string      `xmlrpc:"nodes"`
	Replicas []ReplicaInfo `xmlrpc:"replicas"`
}

// ReplicaInfo is a replica of a ReplicatedProgram.
type ReplicaInfo struct {
	ops.AppReplica
	// Description is the text that status shows for the process, or the reason why there is no process.
	Description string `xmlrpc:"description"`
	// IsStoppedAsUnhealthy is true if the replica should run, but alive_action=stop has stopped it.
	IsStoppedAsUnhealthy bool `xmlrpc:"stopped_unhealthy,omitempty"`
	// IsStoppedByUser is true if a user's stop keeps the replica stopped. IsStoppedByAll is true if that stop is a "stop
	// all" on the responding node.
	IsStoppedByUser bool `xmlrpc:"stopped_by_user,omitempty"`
	IsStoppedByAll  bool `xmlrpc:"stopped_by_all,omitempty"`
}

// ReplicaResult is the outcome of a start, stop or restart for one replica.
type ReplicaResult struct {
	ops.ProcessResult
	// Node is the nick of the node that holds the replica, or "" if the replica is pending.
	Node string `xmlrpc:"node"`
	// Warning describes a bad page that has not failed the request.
	Warning string `xmlrpc:"warning,omitempty"`
}

func (o *operations) replicasMethod() rpc.Method {
	return rpc.Method{
		Name:   replicasMethod,
		Doc:    "List the programs with replicas and their nodes, as far as this node knows them. Other names are ignored.",
		Access: rpc.Read,
		Params: param.Options(applicationsMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the programs, by group and name", Type: []ReplicatedProgram(nil)},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			return listReplicatedPrograms(o.scheduler.View(), caller.From(ctx), applicationNames(a)), nil
		},
	}
}

func listReplicatedPrograms(view *cluster.View, client caller.Caller, groups []string) []ReplicatedProgram {
	list := []ReplicatedProgram{}
	now := node.Wall(time.Now())
	for _, p := range view.Programs {
		replicas, isVisible := listing.VisibleReplicas(client, p)
		if !isVisible || len(groups) > 0 && !slices.Contains(groups, p.Name.Group) {
			continue
		}
		program := ReplicatedProgram{
			Group:        p.Name.Group,
			Name:         p.Name.Process,
			IsJob:        p.Options.IsJob,
			IsOnAllNodes: p.Options.IsOnAllNodes,
			IsUneven:     p.IsUneven,
			HasBareName:  view.NamesApp(p.Name.Group),
			IsManualTask: p.IsSkippedTask(),
			IsTask:       p.IsManualTask,
			Server:       view.Self.Nick,
		}
		for _, offer := range p.Offers {
			if n := view.Instance(offer.Identifier); n != nil && client.MayUseNode(n.Nick) {
				program.Nodes = append(program.Nodes, n.Nick)
			}
		}
		for _, r := range replicas {
			info := ReplicaInfo{AppReplica: newAppReplica(p, r), Description: r.Reason}
			info.IsStoppedAsUnhealthy = !r.IsStopped && r.Info != nil && r.Info.Replica.UnhealthyStop != ""
			info.IsStoppedByUser = r.IsStoppedByUser
			info.IsStoppedByAll = r.IsStoppedByAll
			if r.Info != nil && info.State == r.Info.State.String() {
				info.Description = cmp.Or(listing.Description(r.Info, now), r.Reason)
			}
			program.Replicas = append(program.Replicas, info)
		}
		list = append(list, program)
	}
	return list
}

var (
	replicaNamesMember = rpc.Param{Name: "names", Kind: rpc.Array, Doc: "replicas, programs with replicas, or group:*"}
	hereMember         = rpc.Param{Name: "here", Kind: rpc.Boolean, Doc: "only the replicas on this node"}
	inTurnMember       = rpc.Param{Name: "in_turn", Kind: rpc.Boolean, Doc: "replica by replica, within max_unavailable"}
)

func (o *operations) controlMethod(name string, verb cluster.ReplicaVerb, doc string) rpc.Method {
	members := []rpc.Param{replicaNamesMember, hereMember}
	if verb == cluster.VerbRestart {
		members = append(members, inTurnMember, param.Soak, param.ForceSpare)
	}
	return rpc.Method{
		Name:   name,
		Doc:    doc,
		Access: rpc.Act,
		Params: param.Options(members...),
		Result: rpc.Result{Kind: rpc.Array, Doc: "the result for each replica", Type: []ReplicaResult(nil)},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			view := o.scheduler.View()
			names, err := permittedReplicaNames(view, caller.From(ctx), a)
			if err != nil {
				return nil, err
			}
			var soak int
			if verb == cluster.VerbRestart {
				soak = param.Option[int](a, param.Soak.Name)
			}
			if soak < 0 || soak > ops.MaxSoakSeconds {
				return nil, rpc.NewFault(rpc.IncorrectParameters,
					fmt.Sprintf("soak must be between 0 and %d seconds", ops.MaxSoakSeconds))
			}
			askMaster := func() ([]ReplicaResult, error) { return topology.Delegate[[]ReplicaResult](ctx, o.nodes, name, a...) }
			if !param.Option[bool](a, hereMember.Name) && o.nodes.HasHiddenNodes(ctx) {
				return askMaster()
			}
			return o.controlReplicas(ctx, view, cluster.ControlReplicas{
				Verb:        verb,
				Names:       names,
				IsLocal:     param.Option[bool](a, hereMember.Name),
				InTurn:      verb == cluster.VerbRestart && param.Option[bool](a, inTurnMember.Name) || soak > 0,
				Soak:        process.Seconds(soak),
				IsForced:    verb == cluster.VerbRestart && param.Option[bool](a, param.ForceSpare.Name),
				Wait:        true,
				ChecksPages: true,
			}, askMaster)
		},
	}
}

// controlReplicas carries out a request. If a cut link has interrupted a restart and no page has begun to fail, it calls
// askMaster to repeat the request.
func (o *operations) controlReplicas(
	ctx context.Context, view *cluster.View, request cluster.ControlReplicas, askMaster func() ([]ReplicaResult, error),
) ([]ReplicaResult, error) {
	if request.Verb == cluster.VerbRestart {
		o.rollouts.ReviewSoleAccess(ctx, listWebPrograms(view, request))
	}
	site := o.beginSiteCheck(ctx, view, request)
	result, err := o.scheduler.Ask(ctx, request)
	if err != nil {
		return nil, err
	}
	outcomes := result.([]cluster.ReplicaOutcome)
	hasBadPage := slices.ContainsFunc(outcomes, func(o cluster.ReplicaOutcome) bool { return o.Gate().HasFailed })
	if !hasBadPage && isRepeatable(view, request, outcomes) && o.nodes.HasHiddenNodes(ctx) {
		return askMaster()
	}
	for i, outcome := range outcomes {
		if failure, ok := errors.AsType[*cluster.RequestError](outcome.Err); ok && outcome.FailedTwin != nil {
			advised := *failure
			advised.Text += o.adviseOnConflict(ctx, outcome.ReplicaView, outcome.FailedTwin)
			outcomes[i].Err = &advised
		}
	}
	results := newReplicaResults(view, outcomes)
	if err := site.conclude(ctx, outcomes, results); err != nil {
		return nil, err
	}
	pages := o.newPageWarner(o.scheduler.View())
	for i, r := range results {
		if request.IsForced && r.Warning == "" {
			results[i].Warning = pages.check(ctx, process.Namespec{Group: r.Group, Process: r.Name}, r.Node)
		}
	}
	return results, nil
}

// permittedReplicaNames returns the value of replicaNamesMember. If the caller may access only a part of a group, it
// replaces the name of the group or of a program with the names of the permitted replicas.
func permittedReplicaNames(view *cluster.View, client caller.Caller, a rpc.Args) (names []process.Namespec, err error) {
	for _, text := range slices.Compact(slices.Sorted(slices.Values(param.OptionTexts(a, replicaNamesMember.Name)))) {
		name := process.ParseNamespec(text)
		if client.MayAccessAll(name.Group) {
			names = append(names, name)
			continue
		}
		before := len(names)
		for _, r := range replicasNamed(view, name) {
			if client.MayAccess(r.Name.String()) {
				names = append(names, r.Name)
			}
		}
		if len(names) == before {
			return nil, faults.OutOfScope(text)
		}
	}
	if names == nil {
		return nil, rpc.NewFault(rpc.IncorrectParameters, "the option names is required: give a list of replicas "+
			"or programs, such as shop:web")
	}
	return names, nil
}

// newReplicaResults converts the outcomes of a request. The processes of a job with one replica share one result.
func newReplicaResults(view *cluster.View, outcomes []cluster.ReplicaOutcome) []ReplicaResult {
	results := []ReplicaResult{}
	for len(outcomes) > 0 {
		first, count := outcomes[0], 1
		p, _ := view.FindReplicas(first.Program)
		for p != nil && listing.IsSingleJob(p) && count < len(outcomes) && outcomes[count].Program == first.Program {
			count++
		}
		result := newProcessResult(first.Name.Group, first.Name.Process, cluster.CombineOutcomes(outcomes[:count]))
		results = append(results, ReplicaResult{ProcessResult: result, Node: first.Nick})
		outcomes = outcomes[count:]
		if first.Err == nil && first.Gate().IsWithheld {
			results[len(results)-1].Warning = first.Name.String() + " gets no visitors: " + first.Gate().Reason
		}
	}
	return results
}

// isRepeatable reports whether a request is a rolling restart that failed only because of a cut link. Such a restart
// causes no outage, so the Master can repeat it, unless it includes a manual task, which must not run twice.
func isRepeatable(v *cluster.View, request cluster.ControlReplicas, outcomes []cluster.ReplicaOutcome) bool {
	isCutShort := false
	for _, outcome := range outcomes {
		failure, hasFailed := errors.AsType[*cluster.RequestError](outcome.Err)
		switch p := v.Program(outcome.Program); {
		case p == nil || p.IsManualTask:
			return false
		case !hasFailed:
		case outcome.IsBehindCut:
			isCutShort = true
		case failure.Reason != cluster.StillRunning:
			return false
		}
	}
	return isCutShort && request.InTurn && !request.IsLocal
}
