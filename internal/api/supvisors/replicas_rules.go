package supvisors

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// The rules files do not apply to replicas. The get_*_rules methods report the rules that come closest to what the
// Master does with them.

// describeReplicas replaces the default rules of an application that consists of these replicated programs.
func (r *ApplicationRules) describeReplicas(programs []*cluster.ProgramView) {
	if slices.ContainsFunc(programs, startsByItself) {
		r.StartSequence = 1
		r.StopSequence = 1
	}
	r.StartingFailure = rules.StartingFailureContinue.String()
	r.RunningFailure = rules.RunningFailureRestartProcess.String()
}

// describeReplica replaces the default rules of a replica of the program.
func (r *ProcessRules) describeReplica(p *cluster.ProgramView) {
	r.Identifiers = []string{}
	for _, offer := range p.Offers {
		r.Identifiers = append(r.Identifiers, offer.Identifier)
	}
	if startsByItself(p) {
		r.StartSequence = 1
		r.StopSequence = 1
	}
	r.StartingFailure = rules.StartingFailureContinue.String()
	if !p.Options.IsJob && !p.Options.IsOnAllNodes {
		r.RunningFailure = rules.RunningFailureRestartProcess.String()
	}
}

func startsByItself(p *cluster.ProgramView) bool { return !p.Options.IsJob && !p.Options.BeginsStopped }
