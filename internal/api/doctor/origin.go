package doctor

import "github.com/supvisors/supvisors/internal/lib/caller"

// An Origin is the node that the details of a problem come from. Nodes collect problems on no caller's behalf, so the
// node that shows a problem must withhold what its origin would refuse. The zero value admits every caller.
type Origin struct {
	// Node is the nick of the node.
	Node string
	// RequiresLogin is true if the node refuses anonymous callers.
	RequiresLogin bool
}

// Admits reports whether a caller may read from the node.
func (o Origin) Admits(client caller.Caller) bool {
	return o.Node == "" || client.MayUseNode(o.Node) && !(o.RequiresLogin && client.Anonymous)
}

// RedactedFor returns the list without the host problems and the evidence of the nodes that do not admit a caller.
// A caller that may not see a problem, such as a full disk, gets its consequences for the caller's programs.
func (l List) RedactedFor(client caller.Caller) List {
	l.Problems = l.filter(func(p Problem) bool { return p.ConcernsCluster() || p.Origin.Admits(client) })
	for i, p := range l.Problems {
		if !p.Origin.Admits(client) {
			l.Problems[i].Evidence = nil
			l.Problems[i].Cause = ""
			l.Problems[i].Summary = ""
		} else if !p.IsVisibleTo(client) {
			l.Problems[i].Consequences = nil
			isVisible := func(consequence Problem) bool { return consequence.IsVisibleTo(client) }
			l.Problems = append(l.Problems, List{Problems: p.Consequences}.filter(isVisible)...)
		}
	}
	return l
}
