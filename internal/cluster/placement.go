package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// maxLoad is what the programs of one machine may load it with, in percent.
const maxLoad = 100

// candidate is a node that may take a process, with its load after everything that was requested.
type candidate struct {
	node         *node
	machine, own int
	processes    int // that are up or requested there
}

// refusals collects why nodes were not chosen, to tell the user when none is left.
type refusals []refusal

type refusal struct {
	node   *node
	why    string
	shared bool // other nodes on its host take a part of the load
}

func (r *refusals) add(n *node, why string) { *r = append(*r, refusal{node: n, why: why}) }

func (r refusals) String() string {
	if len(r) == 0 {
		return "no instance is allowed by the rules"
	}
	texts := make([]string, len(r))
	for i, no := range r {
		texts[i] = no.node.id.Nick + ": " + no.why
	}
	return strings.Join(texts, "; ")
}

// explain is String for users, who see the load of each node alone elsewhere.
func (r refusals) explain() string {
	if slices.ContainsFunc(r, func(no refusal) bool { return no.shared }) {
		return r.String() + "; this is the load of the host, which its nodes share"
	}
	return r.String()
}

// A filter tells why a node cannot take a process, "" when it can.
type filter func(*node) string

func (c *Core) runningFilter(n *node) string {
	if n.state != InstanceRunning {
		return "it is " + n.state.String()
	}
	if n.ending != nil {
		return n.ending.String()
	}
	if n.standing != Serving {
		return "it is " + n.standing.String()
	}
	return ""
}

// knowsFilter wants the process to be configured and enabled on the node.
func knowsFilter(p *proc) filter {
	return func(n *node) string {
		switch info := p.infos[n]; {
		case info == nil:
			return "it does not know " + p.ns.String()
		case info.Disabled:
			return p.ns.String() + " is disabled"
		}
		return ""
	}
}

// choose filters the nodes, then takes the best one for the strategy. load is what will be added to it. It also tells why the others are
// none.
func (c *Core) choose(nodes []*node, strategy rules.StartingStrategy, load int, filters ...filter) (*node, refusals) {
	requested := c.requestedLoads()
	var starts map[*node]int
	if strategy == rules.LessLoaded || strategy == rules.LessLoadedNode {
		starts = c.requestedStarts()
	}
	var no refusals
	var list []candidate
	for _, n := range nodes {
		if why := firstRefusal(n, filters); why != "" {
			no.add(n, why)
			continue
		}
		cand := candidate{node: n, machine: c.machineLoad(n, requested), own: n.load + requested[n]}
		cand.processes = n.processes + starts[n]
		if strategy == rules.Local && n != c.self {
			no.add(n, "it is not the local instance")
			continue
		}
		if cand.machine+load > maxLoad {
			no = append(no, refusal{
				node:   n,
				why:    fmt.Sprintf("load %d+%d is over %d", cand.machine, load, maxLoad),
				shared: cand.machine > cand.own,
			})
			continue
		}
		list = append(list, cand)
	}
	if len(list) == 0 {
		return nil, no
	}
	return list[best(list, strategy)].node, no
}

func firstRefusal(n *node, filters []filter) string {
	for _, f := range filters {
		if why := f(n); why != "" {
			return why
		}
	}
	return ""
}

// best compares the candidates as the starting strategies of Supvisors do. For the least loaded, a tie goes to the node
// with the fewest processes, so that programs without an expected_loading spread too, and then to the first one. For the
// most loaded it goes to the last one.
func best(list []candidate, strategy rules.StartingStrategy) int {
	byOwn := func(a, b candidate) int { return cmp.Or(cmp.Compare(a.own, b.own), cmp.Compare(a.machine, b.machine)) }
	byMachine := func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.machine, b.machine), cmp.Compare(a.own, b.own))
	}
	pickBest := func(better func(a, b candidate) bool) int {
		found := 0
		for i := range list {
			if better(list[i], list[found]) {
				found = i
			}
		}
		return found
	}
	switch strategy {
	case rules.LessLoaded:
		return pickBest(func(a, b candidate) bool { return cmp.Or(byOwn(a, b), a.processes-b.processes) < 0 })
	case rules.MostLoaded:
		return pickBest(func(a, b candidate) bool { return byOwn(a, b) >= 0 })
	case rules.LessLoadedNode:
		return pickBest(func(a, b candidate) bool { return cmp.Or(byMachine(a, b), a.processes-b.processes) < 0 })
	case rules.MostLoadedNode:
		return pickBest(func(a, b candidate) bool { return byMachine(a, b) >= 0 })
	}
	return 0
}

// machineLoad is the load of all nodes that share the machine of n, with what was requested of them.
func (c *Core) machineLoad(n *node, requested map[*node]int) int {
	sum := 0
	for _, m := range c.nodes {
		if n.sharesMachine(m) {
			sum += m.load + requested[m]
		}
	}
	return sum
}

// requestedLoads is the load of the starts that are placed but do not show in the load of their node yet.
func (c *Core) requestedLoads() map[*node]int {
	sums := map[*node]int{}
	for _, j := range c.starter.current {
		for cmd := range j.commands() {
			if cmd.node != nil && cmd.proc.rules.ExpectedLoad != 0 &&
				!(cmd.proc.state.IsRunning() && cmd.proc.runsOn(cmd.node)) {
				sums[cmd.node] += cmd.proc.rules.ExpectedLoad
			}
		}
	}
	return sums
}

// requestedStarts counts the starts that are placed but not up on their node yet.
func (c *Core) requestedStarts() map[*node]int {
	counts := map[*node]int{}
	for _, j := range c.starter.current {
		for cmd := range j.commands() {
			if cmd.node != nil && !cmd.proc.runsOn(cmd.node) {
				counts[cmd.node]++
			}
		}
	}
	return counts
}

// allowedNodes are the nodes that an identifiers rule names, in its order; all nodes for "*".
func (c *Core) allowedNodes(ids rules.Identifiers) []*node {
	if ids.All {
		return c.nodes
	}
	return c.resolve(ids.Names)
}

// applicationNodes are the nodes where the rules allow an application that is not distributed. With #, the application x_N has the
// Nth one, over and over.
func (c *Core) applicationNodes(app *application) []*node {
	nodes := c.allowedNodes(app.rules.Identifiers)
	if n := app.rules.Number; app.rules.Identifiers.Hash && n > 0 && len(nodes) > 0 {
		return []*node{nodes[(n-1)%len(nodes)]}
	}
	return nodes
}

// possible are the nodes where the rules allow a process.
func (c *Core) possible(p *proc) []*node {
	if p.rules.Identifiers.At || p.rules.Identifiers.Hash {
		if p.assigned == nil {
			return nil
		}
		return []*node{p.assigned}
	}
	return c.allowedNodes(p.rules.Identifiers)
}

// place finds the node for a start. In an application that is not distributed it is reserved already, or the choice is among the nodes
// taken for all of it.
func (c *Core) place(j *job, cmd *command) (*node, refusals) {
	p := cmd.proc
	strategy := cmd.strategy
	nodes := c.possible(cmd.proc)
	if j.together() {
		strategy = j.strategy
		nodes = j.among
		if len(nodes) == 0 {
			return nil, j.refused
		}
	}
	if n := cmd.node; n != nil {
		if why := firstRefusal(n, []filter{triedFilter(cmd), c.runningFilter, knowsFilter(p)}); why != "" {
			return nil, refusals{{node: n, why: why}}
		}
		return n, nil
	}
	if cmd.cause.Why == ByRollout {
		nodes = j.restrict(nodes)
	}
	return c.choose(nodes, strategy, p.rules.ExpectedLoad, triedFilter(cmd), c.runningFilter, knowsFilter(p))
}

// restrict returns those of the nodes that the request of a job allows.
func (j *job) restrict(nodes []*node) []*node {
	if j.onlyOn == "" {
		return nodes
	}
	return matching(nodes, func(n *node) bool { return n.id.Nick == j.onlyOn })
}

// together reports whether the application may not be spread over all nodes.
func (j *job) together() bool { return j.spread != rules.AllInstances }

// placeTogether chooses, before the first process of an application that is not distributed is started, the node (SINGLE_INSTANCE)
// or the nodes of one machine (SINGLE_NODE) that can bear all of its start sequence, and reserves them for what is planned.
func (c *Core) placeTogether(j *job) {
	if j.app.rules.Managed {
		j.spread = j.app.rules.Distribution
	}
	if !j.together() {
		return
	}
	j.among, j.refused = c.nodesTogether(j)
	if len(j.among) == 0 {
		c.log(Warn, "application %s: no instance can bear all of it (%s)", j.app.name, j.refused)
	}
	for cmd := range j.commands() {
		cmd.node = nil
		if !cmd.proc.state.IsRunning() { // one that runs has no room here: if it ends before its turn, it gets what is left
			cmd.node, _ = c.choose(j.restrict(j.among), j.strategy, cmd.proc.rules.ExpectedLoad,
				triedFilter(cmd), c.runningFilter, knowsFilter(cmd.proc))
		}
	}
}

func (c *Core) nodesTogether(j *job) ([]*node, refusals) {
	load := 0
	for _, p := range j.app.sequenced() {
		if !p.state.IsRunning() {
			load += p.rules.ExpectedLoad
		}
	}
	nodes := c.applicationNodes(j.app)
	known := c.wholeFilter(j.app)
	if j.spread == rules.SingleNode {
		known = c.machineFilter(j.app, nodes)
	}
	n, no := c.choose(j.restrict(c.joined(j, nodes)), j.strategy, load, j.untriedFilter, c.runningFilter, known)
	if n == nil {
		return nil, no
	}
	if j.spread == rules.SingleInstance {
		return []*node{n}, nil
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(m *node) bool { return !n.sharesMachine(m) }), nil
}

// joined returns those of the nodes where the rest of the application runs, or that share a machine with it; all of them when nothing runs there.
func (c *Core) joined(j *job, nodes []*node) []*node {
	var there []*node
	for _, p := range j.app.procs {
		there = append(there, p.up()...)
	}
	with := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool {
		return c.runningFilter(n) != "" || !slices.ContainsFunc(there, func(m *node) bool {
			return m == n || j.spread == rules.SingleNode && m.sharesMachine(n)
		})
	})
	if len(with) == 0 {
		return nodes
	}
	return with
}

// moveTogether has an application that was starting on a node which is gone start on another one, with what had started there already.
func (c *Core) moveTogether(gone *node) {
	for _, j := range c.starter.current {
		if !j.together() || !slices.Contains(j.among, gone) ||
			slices.ContainsFunc(j.among, func(n *node) bool { return n.state == InstanceRunning }) {
			continue
		}
		lost := slices.DeleteFunc(j.started, func(cmd *command) bool {
			return !slices.ContainsFunc(c.lost, func(l loss) bool { return l.proc == cmd.proc })
		})
		for _, cmd := range slices.Concat(lost, j.current) {
			seq := cmd.proc.rules.StartSequence
			j.planned[seq] = append(j.planned[seq], cmd)
		}
		j.started = nil
		j.current = nil
		for cmd := range j.commands() {
			cmd.node = nil
			cmd.begun = false
			cmd.deadline = noDeadline
		}
		c.log(Info, "application %s starts elsewhere: %s is lost", j.app.name, gone)
		c.placeTogether(j)
	}
}

// wholeFilter wants a node to know all processes of an application.
func (c *Core) wholeFilter(app *application) filter {
	return func(n *node) string {
		for _, p := range app.procs {
			if why := knowsFilter(p)(n); why != "" {
				return why
			}
		}
		return ""
	}
}

// machineFilter wants the allowed nodes of a machine to know, between them, all processes of an application.
func (c *Core) machineFilter(app *application, nodes []*node) filter {
	return func(n *node) string {
		for _, p := range app.procs {
			if !slices.ContainsFunc(nodes, func(m *node) bool {
				return n.sharesMachine(m) && knowsFilter(p)(m) == ""
			}) {
				return "its machine does not know " + p.ns.String()
			}
		}
		return ""
	}
}

// assignNumbered gives each process of the homogeneous groups of an application its node: with @ one process to a node at most,
// with # over and over the nodes. An assignment is final, as in Supvisors.
func (c *Core) assignNumbered(app *application) {
	groups := map[string][]*proc{}
	var programs []string
	for _, p := range app.procs {
		if !p.rules.Identifiers.At && !p.rules.Identifiers.Hash {
			continue
		}
		program := p.info().Program
		if groups[program] == nil {
			programs = append(programs, program)
		}
		groups[program] = append(groups[program], p)
	}
	for _, program := range programs {
		c.assignGroup(groups[program])
	}
}

func (c *Core) assignGroup(procs []*proc) {
	slices.SortStableFunc(procs, func(a, b *proc) int { return cmp.Compare(a.info().Index, b.info().Index) })
	count := map[*node]int{}
	for _, p := range procs {
		if p.assigned != nil {
			count[p.assigned]++
		}
	}
	for _, p := range procs {
		if p.assigned != nil {
			continue
		}
		nodes := c.allowedNodes(p.rules.Identifiers)
		if p.rules.Identifiers.At {
			nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return count[n] > 0 })
		}
		if len(nodes) == 0 {
			continue
		}
		p.assigned = slices.MinFunc(nodes, func(a, b *node) int { return cmp.Compare(count[a], count[b]) })
		count[p.assigned]++
		c.touchProcess(p)
		c.log(Info, "process %s is assigned to %s", p.ns, p.assigned)
	}
}

// pickAny returns the first stopped process that matches and that some node can take.
func (c *Core) pickAny(match func(string) bool, strategy rules.StartingStrategy) *proc {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.state.IsRunning() || p.state == process.Stopping || !match(p.ns.String()) {
				continue
			}
			if n, _ := c.choose(c.possible(p), strategy, p.rules.ExpectedLoad, c.runningFilter,
				knowsFilter(p)); n != nil {
				return p
			}
		}
	}
	return nil
}
