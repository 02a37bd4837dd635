package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A numbered process has @ or # in its identifiers rule. The processes of one program take their nodes in the order of
// their indexes: # distributes them round-robin, and @ puts at most one on each node. As in Supvisors, an assignment is
// final. It must therefore not depend on the order in which an update adds and removes the processes.

// assignNumbered assigns a node to each numbered process of the application that has none.
func (c *Core) assignNumbered(app *application) {
	groups := map[string][]*proc{}
	var programs []string
	for _, p := range app.unreplicated() {
		if !p.rules.Identifiers.At && !p.rules.Identifiers.Hash {
			continue
		}
		program := p.info().Program
		if groups[program] == nil {
			programs = append(programs, program)
		}
		groups[program] = append(groups[program], p)
	}
	if len(programs) == 0 {
		return
	}
	indexes := app.indexesByProgram()
	for _, program := range programs {
		c.assignGroup(groups[program], indexes[program])
	}
}

// assignGroup assigns the processes of one program. indexes is that program's entry in indexesByProgram.
func (c *Core) assignGroup(procs []*proc, indexes []int) {
	slices.SortStableFunc(procs, func(a, b *proc) int { return cmp.Compare(a.info().Index, b.info().Index) })
	round := rotation{turns: map[*node]int{}, isTaken: map[*node]bool{}}
	for _, p := range procs {
		if p.assigned != nil {
			round.isTaken[p.assigned] = true
		}
	}
	skipped := 0
	for _, p := range procs {
		// The processes that are missing before p have their turns too, because they may be about to arrive.
		known, _ := slices.BinarySearch(indexes, p.info().Index)
		if missing := p.info().Index - known; missing > skipped {
			round.skip(missing-skipped, c.allowedNodes(p.rules.Identifiers), p.rules.Identifiers)
			skipped = missing
		}
		if p.assigned == nil {
			if p.assigned = round.next(c.allowedNodes(p.rules.Identifiers), p.rules.Identifiers); p.assigned == nil {
				continue
			}
			c.touchProcess(p)
			c.log(Info, "process %s is assigned to %s", p.ns, p.assigned)
		}
		round.take(p.assigned)
	}
}

// indexesByProgram returns the sorted indexes of the known processes of each program.
func (a *application) indexesByProgram() map[string][]int {
	indexes := map[string][]int{}
	for _, p := range a.unreplicated() {
		info := p.info()
		indexes[info.Program] = append(indexes[info.Program], info.Index)
	}
	for _, list := range indexes {
		slices.Sort(list)
	}
	return indexes
}

// A rotation hands out nodes to the processes of one program, in the order of their indexes.
type rotation struct {
	turns   map[*node]int  // turns counts the processes so far on each node.
	isTaken map[*node]bool // isTaken also covers later processes that already have a node.
}

// next returns the allowed node whose turn it is, or nil if there is none.
func (r rotation) next(allowed []*node, rule rules.Identifiers) *node {
	if rule.At {
		allowed = matching(allowed, func(n *node) bool { return !r.isTaken[n] })
	}
	if len(allowed) == 0 {
		return nil
	}
	return slices.MinFunc(allowed, func(a, b *node) int { return cmp.Compare(r.turns[a], r.turns[b]) })
}

// take records that a process has got the node.
func (r rotation) take(n *node) {
	r.turns[n]++
	r.isTaken[n] = true
}

// skip passes the turns of count absent processes.
func (r rotation) skip(count int, allowed []*node, rule rules.Identifiers) {
	if rule.Hash && len(allowed) > 0 {
		count %= len(allowed) // A whole round does not change whose turn it is.
	}
	for range count {
		n := r.next(allowed, rule)
		if n == nil {
			return
		}
		r.take(n)
	}
}
