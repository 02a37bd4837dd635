package doctor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// IsFailure reports whether something has failed already. That is true of each error, and of a lack of replicas that
// is too recent to be an error.
func (p Problem) IsFailure() bool { return p.Severity == Error || p.Check == Degraded }

// IsVisibleTo reports whether a caller may see the problem. Its evidence may quote any process of its subject.
func (p Problem) IsVisibleTo(client caller.Caller) bool {
	return client.Programs == "" || p.Name != "" && client.MayAccess(p.Name) ||
		p.App != "" && client.MayAccessAll(p.App)
}

// OfProgram returns the problems of a replicated program and of its replicas.
func (l List) OfProgram(program *cluster.ProgramView) []Problem {
	names := map[string]bool{program.Name.String(): true}
	for _, r := range program.Replicas {
		names[r.Name.String()] = true
	}
	isMember := func(name string) bool { return names[name] }
	return l.filter(func(p Problem) bool { return isMember(p.Name) || slices.ContainsFunc(p.Processes, isMember) })
}

// OfNode returns the problems that the cluster has with a node, and the problems of the node's host.
func (l List) OfNode(nick string) []Problem {
	return l.filter(func(p Problem) bool {
		return p.Name == nick || p.Node == nick && p.App == "" && !p.ConcernsCluster()
	})
}
