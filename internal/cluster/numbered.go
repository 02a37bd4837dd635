package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// A numbered process has @ or # in its identifiers rule. The processes of one program take their nodes in the order of
// their indexes: # distributes them round-robin, and @ puts at most one on each node. As in Supvisors, a process
// keeps its node. The result must therefore not depend on the order in which an update adds and removes processes.

// numberedNodes returns the nodes for a rule with @ or #, in the order of assignment. Any node may compute the
// assignment, so all must use the same order: that of the rule, else that of supvisors_list, else that of
// joining. The order of the node table is unsuitable without supvisors_list, because each node then puts itself first.
func (c *Core) numberedNodes(rule rules.Identifiers) []*node {
	hasNodeList := len(c.cfg.Instances) > 1
	if hasNodeList || !c.cfg.hasStoredMembers() {
		return c.allowedNodes(rule)
	}
	members := mapSlice(c.cfg.Members, func(id Identity) *node { return c.byID[id.Identifier] })
	byAge := nodeTable{nodes: distinct(append(without(members, nil), c.nodes...)), byID: c.byID}
	return byAge.allowedNodes(rule)
}

func (p *proc) isNumbered() bool { return p.rules.Identifiers.At || p.rules.Identifiers.Hash }

// numberedGroups returns the numbered processes of each program, in the order of their indexes.
func (a *application) numberedGroups() (groups [][]*proc) {
	positions := map[string]int{}
	for _, p := range matching(a.unreplicated(), (*proc).isNumbered) {
		program := p.info().Program
		if _, ok := positions[program]; !ok {
			positions[program] = len(groups)
			groups = append(groups, nil)
		}
		groups[positions[program]] = append(groups[positions[program]], p)
	}
	for _, group := range groups {
		slices.SortStableFunc(group, func(a, b *proc) int { return cmp.Compare(a.info().Index, b.info().Index) })
	}
	return groups
}

// assignNumbered assigns a node to each numbered process of the application that has none.
func (c *Core) assignNumbered(app *application) {
	groups := app.numberedGroups()
	if len(groups) == 0 {
		return
	}
	indexes := app.indexesByProgram()
	var assigned []*proc
	for _, group := range groups {
		c.applyGroupAssignments(group)
		assigned = append(assigned, c.assignGroup(group, indexes[group[0].info().Program])...)
	}
	c.publishAssignments(assigned, int64(c.wallNow()*1e6))
}

// assignGroup assigns the processes of one program, and returns those that got a node. indexes is that program's entry
// in indexesByProgram.
func (c *Core) assignGroup(procs []*proc, indexes []int) (assigned []*proc) {
	// A lower index without a process still uses up a turn, because an update may be about to add that process.
	missingBefore := func(p *proc) int {
		known, _ := slices.BinarySearch(indexes, p.info().Index)
		return max(p.info().Index-known, 0)
	}
	round := rotation{total: len(procs) + missingBefore(procs[len(procs)-1]), turns: map[*node]int{}, later: map[*node]int{}}
	for _, p := range procs {
		round.later[p.assigned]++
	}
	var rule rules.Identifiers
	var allowed []*node
	skipped := 0
	for _, p := range procs {
		if !isSameRule(rule, p.rules.Identifiers) {
			rule, allowed = p.rules.Identifiers, c.numberedNodes(p.rules.Identifiers)
		}
		if missing := missingBefore(p); missing > skipped {
			round.skip(missing-skipped, allowed, rule)
			skipped = missing
		}
		round.later[p.assigned]--
		if p.assigned == nil {
			c.setAssigned(p, round.next(allowed, rule))
			if p.assigned == nil {
				continue
			}
			assigned = append(assigned, p)
			c.log(Info, "process %s is assigned to %s", p.ns, p.assigned)
		}
		round.turns[p.assigned]++
	}
	return assigned
}

func (c *Core) setAssigned(p *proc, n *node) {
	if p.assigned != n {
		p.assigned = n
		c.touchProcess(p)
	}
}

// isSameRule reports whether two identifiers rules assign the same nodes.
func isSameRule(a, b rules.Identifiers) bool {
	return a.At == b.At && a.Hash == b.Hash && slices.Equal(a.Names, b.Names)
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
	total int           // total is the number of processes, present or missing.
	turns map[*node]int // turns counts the processes, present or missing, that each node has received so far.
	later map[*node]int // later counts the processes with higher indexes that each node already has.
}

// next returns the allowed node that has had the fewest turns and does not have its share yet, or nil if there is none.
func (r rotation) next(allowed []*node, rule rules.Identifiers) (best *node) {
	for i, n := range allowed {
		share := 1
		if !rule.At {
			// If the processes do not divide evenly, the first nodes get one more.
			share = (r.total + len(allowed) - 1 - i) / len(allowed)
		}
		if r.turns[n]+r.later[n] < share && (best == nil || r.turns[n] < r.turns[best]) {
			best = n
		}
	}
	return best
}

// skip uses up the turns of count missing processes.
func (r rotation) skip(count int, allowed []*node, rule rules.Identifiers) {
	for count > 0 {
		n := r.next(allowed, rule)
		if n == nil {
			return
		}
		isLevel := !slices.ContainsFunc(allowed, func(other *node) bool { return r.turns[other] != r.turns[n] })
		if rule.At || !isLevel || count < len(allowed) {
			r.turns[n]++
			count--
			continue
		}
		// Whole rounds take one step, so that the cost does not grow with the index.
		for _, other := range allowed {
			r.turns[other] += count / len(allowed)
		}
		count %= len(allowed)
	}
}
