package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A program with one replica never runs twice if its node reports process.ReplicatedProgram.NeedsSoleAccess: it gets no
// spare, and a rename stops it before its successor starts. A roll-out goes by the coming version, and any other command
// by the version in use.

func isSole(offer *process.ReplicatedProgram, count int) bool {
	return offer != nil && offer.NeedsSoleAccess && count == 1
}

// needsSoleAccess reports whether a replica that is up must stop before another one starts.
func (l *layout) needsSoleAccess(r *replica) bool {
	return r.holder() != nil && isSole(l.offers[r.holder().node], l.options.Count)
}

// NeedsSoleAccess reports whether a change must stop the program's replica on one of the given nodes before it starts
// another.
func (p ReplicaProposal) NeedsSoleAccess(c *ReplicaChange, nicks ...string) bool {
	return c.After != nil && slices.ContainsFunc(p.Nodes, func(n NodeProposal) bool {
		return slices.Contains(nicks, n.Nick) && slices.ContainsFunc(n.Programs, func(q process.ReplicatedProgram) bool {
			return q.Name() == c.Program && isSole(&q, c.After.Count)
		})
	})
}
