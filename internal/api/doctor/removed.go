package doctor

import (
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// needsCluster reports whether only a member of a cluster can have the problem. On a removed or excluded host, it merely
// repeats that fact, and its remedy could start a second copy of a process.
func (p Problem) needsCluster() bool {
	isAboutAbsentNode := p.LacksNode || p.IsNodeLost || p.Instance == AbsentInstance
	return p.Check.Traits().needsCluster || p.Shared || isAboutAbsentNode
}

// RemovedNode reports that the local node stays out of its cluster because a user has removed it.
func RemovedNode(nick string) Problem {
	return Problem{
		Severity: Warning,
		Name:     nick,
		Check:    Identity,
		Problem:  nick + " was removed from its cluster, so it runs none of the cluster's replicas and jobs",
		Hint: "to add the node to the cluster again, run supervisorctl undrain " + shellword.Quote(nick) +
			" on this host",
		Command:  "supervisorctl undrain " + shellword.Quote(nick),
		Instance: "removed",

		IsOutsider: true,
	}
}

// RemovedNodeRuns reports a removed node that still takes part in the cluster. Earlier releases let a removed host
// return, and an upgrade in place leaves it where it is.
func RemovedNodeRuns(nick string) Problem {
	return Problem{
		Severity: Warning,
		Name:     nick,
		Check:    Identity,
		Problem:  nick + " was removed from the cluster, but still takes part in it",
		Hint: "keep it with supervisorctl undrain " + shellword.Quote(nick) +
			"; if it should leave the cluster for good, repeat supervisorctl remove-node " + shellword.Quote(nick),
		Shared: true,
	}
}
