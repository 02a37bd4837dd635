package why

import (
	"cmp"
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
)

// explainReplicas implements ops.why for the name of a replica or of a replicated program.
func (x *Explainer) explainReplicas(
	ctx context.Context, name process.Namespec, p *cluster.ProgramView,
) (explanation, error) {
	var replicas []cluster.ReplicaView
	for _, r := range listing.Replicas(p) {
		if name == p.Name || name == r.Name {
			replicas = append(replicas, r)
		}
	}
	state, lines := summarizeReplicas(p, replicas)
	hasSeveralNumbered := len(replicas) > 1 && !p.Options.IsOnAllNodes
	if len(replicas) == 0 || replicas[0].Info == nil || hasSeveralNumbered {
		e := explanation{name: name.String(), causes: x.findCauses(ctx, name.String())}
		e.setState(state, lines...)
		e.notes = x.reviewConfig(ctx, p.Name.String())
		if len(x.deps.Nodes.View().Instances) > 1 {
			e.notes = ops.MergeConfigNotes(map[string][]ops.ConfigNote{x.deps.History.Node(): e.notes})
		}
		return e, nil
	}
	// The name stands for one process name, about which the nodes know more than the scheduler does.
	e, err := x.explainEverywhere(ctx, replicas[0].Name.String())
	if len(replicas) == 1 {
		lines = []string{"its node is " + replicas[0].Nick}
		if reason := replicas[0].Reason; reason != "" {
			lines = append(lines, reason)
		}
	}
	e.add(whyDetail, lines...)
	return e, err
}

// explainApp implements ops.why for the name of an app. Its state is that of the first replica that is not RUNNING, if
// any. Jobs and programs without replicas do not count for the state.
func (x *Explainer) explainApp(ctx context.Context, name string, programs []*cluster.ProgramView) explanation {
	client := caller.From(ctx)
	e := explanation{name: name, causes: []history.Record{}}
	var lines []string
	if len(programs) == 0 {
		lines = []string{name + " has no version in use"}
	}
	for _, p := range programs {
		replicas, isVisible := listing.VisibleReplicas(client, p)
		if !isVisible {
			continue
		}
		state, summary := summarizeReplicas(p, replicas)
		lines = append(lines, summary...)
		if !p.Options.IsJob && len(replicas) > 0 && (e.state == "" || e.state == process.Running.String()) {
			e.state = state
		}
	}
	if client.MayAccessAll(name) {
		e.causes = x.findCauses(ctx, name)
	}
	e.setState(cmp.Or(e.state, process.Stopped.String()), lines...)
	return e
}

// summarizeReplicas returns a line for each replica, and the state of the first one that is not RUNNING, if any.
func summarizeReplicas(p *cluster.ProgramView, replicas []cluster.ReplicaView) (state string, lines []string) {
	if len(replicas) == 0 {
		return process.Stopped.String(), []string{p.Name.String() + " has no replicas"}
	}
	for _, r := range replicas {
		lines = append(lines, describeCopy(r.Name, listing.ReplicaState(r), r.Nick, r.Reason))
		if state == "" || state == process.Running.String() {
			state = listing.ReplicaState(r)
		}
	}
	return state, lines
}

// sharedPortLine is the advice for replicas that may share a port.
const sharedPortLine = "the replicas on a node share any fixed port; set the option port, and write %(port)d in the command"

// maySharePort reports whether replicas without the option port fail because something is in use.
func maySharePort(p *cluster.ProgramView, problems []doctor.Problem) bool {
	hasPort := p.Options.Port != 0 || p.Options.HasAutoPort
	mayShareNode := len(p.Replicas) > 1 && !p.Options.IsOnAllNodes && p.Options.MaxPerNode != 1
	showsConflict := func(problem doctor.Problem) bool { return crash.ShowsConflict(problem.Evidence) }
	return !hasPort && mayShareNode && slices.ContainsFunc(problems, showsConflict)
}

// describeFailingPaths returns the lines of ops.why about the failed requests to the programs.
func (x *Explainer) describeFailingPaths(
	ctx context.Context, problems []doctor.Problem, programs ...*cluster.ProgramView,
) (lines []string) {
	hasDomain := func(p *cluster.ProgramView) bool { return p.Options.HasDomain }
	if !slices.ContainsFunc(programs, hasDomain) {
		return nil
	}
	describe := x.deps.Traffic.Recent(ctx, nil)
	for _, p := range programs {
		traffic := describe(p.Name)
		lines = append(lines, traffic.FailingPathLines(p.Name.String(), listing.Problems(problems))...)
	}
	return lines
}
