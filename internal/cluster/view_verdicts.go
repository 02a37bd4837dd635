package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// WithVerdicts returns a copy of the view that caches all verdicts. Call it before a loop over processes: without the
// cache, each call of Verdict, and of MissingProcess for a missing process, runs plan.Decide for the whole cluster.
func (v *View) WithVerdicts() *View {
	if v.verdicts != nil || v.Self == nil {
		return v
	}
	decided := *v
	decided.verdicts = v.decide(nil)
	return &decided
}

// Verdict returns what plan.Decide says about a process. It returns the zero value for a process that is not managed.
func (v *View) Verdict(p *ProcessView) plan.Verdict {
	if p.description == nil {
		return plan.Verdict{}
	}
	if verdict, isDecided := v.WithVerdicts().verdicts[p.Namespec]; isDecided {
		return verdict
	}
	return plan.AtRest(p.description)
}

// PredictCompletion returns the verdicts that the targets would get if a user sent a request with SequenceComplete now.
func (v *View) PredictCompletion(app *ApplicationView, targets []process.Namespec) map[process.Namespec]plan.Verdict {
	if app.description == nil {
		return nil
	}
	kind := chooseCompletion(app.description)
	return v.decide(mapSlice(targets, func(name process.Namespec) SharedTicket {
		// The request would replace the record of an earlier stop.
		return SharedTicket{
			Start: plan.Ticket{Process: name, Kind: kind, IsResumed: true, OverridesStop: true, OverridesFreeze: true},
		}
	}))
}

// decide returns the verdicts by name, as if the local node also held the given tickets.
func (v *View) decide(tickets []SharedTicket) map[process.Namespec]plan.Verdict {
	verdicts := map[process.Namespec]plan.Verdict{}
	for _, verdict := range plan.Decide(v.describe(tickets)) {
		verdicts[verdict.Process.Name] = verdict
	}
	return verdicts
}

// FindObstacles returns, for each process, the nodes on which a step prevents a user from starting that process at
// once. It examines the local node, and the nodes on which the process runs or has run.
func (v *View) FindObstacles() map[process.Namespec][]plan.Obstacle {
	if v.Self == nil { // The daemon is standalone.
		return nil
	}
	return plan.FindObstacles(v.describe(nil), func(p *plan.Process) []string {
		return appendNew(slices.Clip(p.RanOn), v.Self.Identifier)
	})
}

// describe returns the input of plan.Decide, as if the local node also held the given tickets.
func (v *View) describe(tickets []SharedTicket) *plan.Cluster {
	self := *v.Self
	self.Modes.Tickets = slices.Concat(self.Modes.Tickets, tickets)
	source := planSource{self: &self, rollingOut: v.rollingOut, localWork: v.localWork}
	for _, n := range v.Instances {
		if n.Identifier == self.Identifier {
			n = &self
		}
		source.nodes = append(source.nodes, n)
	}
	for _, app := range v.Applications {
		if app.description != nil {
			source.apps = append(source.apps, app.description)
		}
	}
	return source.assemble()
}
