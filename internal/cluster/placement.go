package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// MaxLoad is the highest total expected_loading that one host may have, in percent.
const MaxLoad = 100

// candidate is a node that can run a process. Its loads include the starts that are placed but not yet running.
type candidate struct {
	node               *node
	hostLoad, nodeLoad int
	processes          int // processes counts the running and the requested processes on the node.
}

// rejections lists why nodes were not chosen, for the error message if no node is left.
type rejections []rejection

type rejection struct {
	node   *node
	reason string
	// hasSharedHost is true if other nodes on the same host contribute to the load that caused the rejection.
	hasSharedHost bool
}

func (r *rejections) add(n *node, reason string) { *r = append(*r, rejection{node: n, reason: reason}) }

func (r rejections) String() string {
	if len(r) == 0 {
		return "no instance is allowed by the rules"
	}
	texts := make([]string, len(r))
	for i, rejected := range r {
		texts[i] = rejected.node.id.Nick + ": " + rejected.reason
	}
	return strings.Join(texts, "; ")
}

// explain is like String, but adds a note if a load includes other nodes of the host. Other output shows users
// only the load per node.
func (r rejections) explain() string {
	if slices.ContainsFunc(r, func(rejected rejection) bool { return rejected.hasSharedHost }) {
		return r.String() + "; this is the load of the host, which its nodes share"
	}
	return r.String()
}

// A filter returns why a node cannot run a process, or "" if it can.
type filter func(*node) string

func (c *Core) runningFilter(n *node) string {
	if n.state != InstanceRunning {
		return "it is " + n.state.String()
	}
	if n.shutdown != nil {
		return n.shutdown.String()
	}
	if n.availability != Serving {
		return "it is " + n.availability.String()
	}
	return ""
}

// configuredFilter accepts the nodes on which the process is configured and enabled.
func configuredFilter(p *proc) filter {
	return func(n *node) string {
		switch info := p.infos[n]; {
		case info == nil:
			return "it is not configured to run " + p.ns.String()
		case info.Disabled:
			return p.ns.String() + " is disabled"
		}
		return ""
	}
}

// participantFilter accepts the nodes with the given nicks, which take part in a roll-out.
func participantFilter(nicks []string) filter {
	return func(n *node) string {
		if !slices.Contains(nicks, n.id.Nick) {
			return "it does not take part in the running roll-out"
		}
		return ""
	}
}

// chooseNode returns the best node for the strategy among those that pass the filters and have room for the
// additional load, or nil. It also returns why nodes were rejected.
func (c *Core) chooseNode(
	nodes []*node, strategy rules.StartingStrategy, load int, filters ...filter,
) (*node, rejections) {
	requested := c.requestedLoads()
	var starts map[*node]int
	if strategy == rules.LessLoaded || strategy == rules.LessLoadedNode {
		starts = c.requestedStarts()
	}
	var rejected rejections
	var list []candidate
	for _, n := range nodes {
		if reason := firstRejection(n, filters); reason != "" {
			rejected.add(n, reason)
			continue
		}
		cand := candidate{node: n, hostLoad: c.machineLoad(n, requested), nodeLoad: n.load + requested[n]}
		cand.processes = n.processes + starts[n]
		if strategy == rules.Local && n != c.self {
			rejected.add(n, "it is not the local instance")
			continue
		}
		if cand.hostLoad+load > MaxLoad {
			rejected = append(rejected, rejection{
				node:          n,
				reason:        fmt.Sprintf("its expected load %d+%d would exceed %d", cand.hostLoad, load, MaxLoad),
				hasSharedHost: cand.hostLoad > cand.nodeLoad,
			})
			continue
		}
		list = append(list, cand)
	}
	if len(list) == 0 {
		return nil, rejected
	}
	return list[bestCandidate(list, strategy)].node, rejected
}

func firstRejection(n *node, filters []filter) string {
	for _, f := range filters {
		if reason := f(n); reason != "" {
			return reason
		}
	}
	return ""
}

// bestCandidate returns the index of the candidate that Supvisors' starting strategy prefers. With the
// LESS_LOADED strategies, a tie goes to the node with the fewest processes, which also spreads programs without
// expected_loading, and then to the first node. With the MOST_LOADED strategies, a tie goes to the last node.
func bestCandidate(list []candidate, strategy rules.StartingStrategy) int {
	byNodeLoad := func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.nodeLoad, b.nodeLoad), cmp.Compare(a.hostLoad, b.hostLoad))
	}
	byMachine := func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.hostLoad, b.hostLoad), cmp.Compare(a.nodeLoad, b.nodeLoad))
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
		return pickBest(func(a, b candidate) bool { return cmp.Or(byNodeLoad(a, b), a.processes-b.processes) < 0 })
	case rules.MostLoaded:
		return pickBest(func(a, b candidate) bool { return byNodeLoad(a, b) >= 0 })
	case rules.LessLoadedNode:
		return pickBest(func(a, b candidate) bool { return cmp.Or(byMachine(a, b), a.processes-b.processes) < 0 })
	case rules.MostLoadedNode:
		return pickBest(func(a, b candidate) bool { return byMachine(a, b) >= 0 })
	}
	return 0
}

// machineLoad returns the total load, including requested starts, of all nodes on the same host as n.
func (c *Core) machineLoad(n *node, requested map[*node]int) int {
	sum := 0
	for _, m := range c.nodes {
		if n.sharesMachine(m) {
			sum += m.load + requested[m]
		}
	}
	return sum
}

// requestedLoads returns, per node, the load of the starts that are placed but not yet included in node.load.
func (c *Core) requestedLoads() map[*node]int {
	sums := map[*node]int{}
	for t := range c.starter.tickets() {
		if t.node != nil && t.proc.rules.ExpectedLoad != 0 && !t.proc.runsOn(t.node) {
			sums[t.node] += t.proc.rules.ExpectedLoad
		}
	}
	return sums
}

// requestedStarts counts the starts that are placed but not up on their node yet.
func (c *Core) requestedStarts() map[*node]int {
	counts := map[*node]int{}
	for t := range c.starter.tickets() {
		if t.node != nil && !t.proc.runsOn(t.node) {
			counts[t.node]++
		}
	}
	return counts
}

// applicationNodes returns the nodes that the rules allow for an application that stays on one node or host.
// With # in the rule, the application x_N gets the Nth node, wrapping around at the end of the list.
func (c *Core) applicationNodes(app *application) []*node {
	rule := app.rules.Identifiers
	if n := app.rules.Number; rule.Hash && n > 0 {
		if nodes := c.numberedNodes(rule); len(nodes) > 0 {
			return []*node{nodes[(n-1)%len(nodes)]}
		}
	}
	return c.allowedNodes(rule)
}

// possibleNodes returns the nodes that the identifiers rule allows for a process.
func (c *Core) possibleNodes(p *proc) []*node {
	if p.isNumbered() {
		if p.assigned == nil {
			return nil
		}
		return []*node{p.assigned}
	}
	return c.allowedNodes(p.rules.Identifiers)
}

// placeStart returns the node for a ticket, or nil and the reasons. It prefers the hosts that wait for no step.
func (c *Core) placeStart(t *ticket, obstacles []plan.Obstacle) (*node, rejections) {
	p, j := t.proc, t.proc.app.startJob
	untried := combineFilters(triedFilter(t), barredFilter(obstacles), c.stopOfAllFilter(t))
	if t.isForHost() {
		// The host may be that of a later application, so the home of the step's own application does not matter.
		t.node = nil
		return c.chooseNode(t.limit(c.nodes), rules.Config, p.rules.ExpectedLoad, untried, c.runningFilter,
			configuredFilter(p))
	}
	if p.app.staysTogether() && (j.home == nil || j.mustLeaveHome(obstacles)) {
		c.placeTogether(t, obstacles)
	}
	if t.OnlyOn != "" {
		return c.placeOnGivenNode(t, untried)
	}
	nodes, strategy := c.possibleNodes(p), t.strategy
	if j.home != nil {
		if len(j.home.nodes) == 0 {
			return nil, j.home.rejected
		}
		// The reservation has counted the load already.
		if n := t.node; n != nil && firstRejection(n, []filter{untried, c.runningFilter, configuredFilter(p)}) == "" {
			return n, nil
		}
		nodes, strategy = j.home.nodes, j.home.strategy
	}
	preferred := cmp.Or(t.node, c.updatedNode(t))
	t.node = nil
	if nodes = t.limit(nodes); t.Kind == plan.Step && t.limitedTo != "" {
		strategy = rules.Config
	}
	if slices.Contains(nodes, preferred) {
		filters := []filter{untried, c.runningFilter, configuredFilter(p)}
		if n, _ := c.chooseNode([]*node{preferred}, rules.Config, p.rules.ExpectedLoad, filters...); n != nil {
			return n, nil
		}
	}
	return preferPrepared(obstacles, untried, func(accepted filter) (*node, rejections) {
		return c.chooseStartNode(p.app, nodes, strategy, p.rules.ExpectedLoad, accepted, configuredFilter(p))
	})
}

// preferPrepared calls choose for the nodes that pass a filter and wait for no step. If that finds no node, it lets
// choose take the others too.
func preferPrepared(
	obstacles []plan.Obstacle, accepted filter, choose func(filter) (*node, rejections),
) (*node, rejections) {
	if slices.ContainsFunc(obstacles, func(o plan.Obstacle) bool { return o.Reason == plan.AwaitsHost }) {
		isPrepared := func(n *node) string {
			if findObstacle(obstacles, n).Reason == plan.AwaitsHost {
				return "its host waits for a step"
			}
			return ""
		}
		if n, rejected := choose(combineFilters(accepted, isPrepared)); n != nil {
			return n, rejected
		}
	}
	return choose(accepted)
}

// barredFilter rejects the nodes on whose host a required step has not succeeded.
func barredFilter(obstacles []plan.Obstacle) filter {
	return func(n *node) string {
		if o := findObstacle(obstacles, n); o.IsBarred() {
			return o.String()
		}
		return ""
	}
}

func combineFilters(filters ...filter) filter {
	return func(n *node) string { return firstRejection(n, filters) }
}

// updatedNode returns the node on which an update has stopped and replaced a process, if the Master starts that process
// by itself. Other nodes may still have the old configuration. The result is nil for any other start.
func (c *Core) updatedNode(t *ticket) *node {
	if t.cause.Kind != BySequence {
		return nil
	}
	return c.byID[t.proc.downtime.RemovedFrom]
}

// placeOnGivenNode returns the node that a ticket names, or nil and the reason. As with Supervisor's own methods,
// neither the rules, the load nor a drain keep the process from that node.
func (c *Core) placeOnGivenNode(t *ticket, untried filter) (*node, rejections) {
	n := c.nodeByNick(t.OnlyOn)
	if n == nil {
		return nil, nil
	}
	filters := []filter{untried, configuredFilter(t.proc)}
	if c.isPinnedToGoneNode(t) {
		filters = append(filters, c.runningFilter)
	}
	if reason := firstRejection(n, filters); reason != "" {
		return nil, rejections{{node: n, reason: reason}}
	}
	return n, nil
}

// chooseStartNode is like chooseNode, but prefers the nodes that take part in app's roll-out. If any participant is
// eligible, all other nodes are rejected, even if the process has failed to start on every participant. Another node
// would run the old version, and hide the failure of the new one.
func (c *Core) chooseStartNode(
	app *application, nodes []*node, strategy rules.StartingStrategy, load int, untried, configured filter,
) (*node, rejections) {
	if nicks, isRollingOut := c.participants[app.name]; isRollingOut {
		takesPart := participantFilter(nicks)
		if n, _ := c.chooseNode(nodes, strategy, load, c.runningFilter, configured, takesPart); n != nil {
			return c.chooseNode(nodes, strategy, load, untried, c.runningFilter, configured, takesPart)
		}
	}
	return c.chooseNode(nodes, strategy, load, untried, c.runningFilter, configured)
}

// limit returns those of the nodes that limitedTo allows.
func (t *ticket) limit(nodes []*node) []*node {
	if t.limitedTo == "" {
		return nodes
	}
	return matching(nodes, func(n *node) bool { return n.id.Nick == t.limitedTo })
}

// pickAny returns the first stopped process that matches and that some node can run, or nil.
func (c *Core) pickAny(match func(string) bool, strategy rules.StartingStrategy) *proc {
	for _, app := range c.apps {
		for _, p := range app.unreplicated() {
			if p.state.IsRunning() || p.state == process.Stopping || !match(p.ns.String()) {
				continue
			}
			if n, _ := c.chooseNode(c.possibleNodes(p), strategy, p.rules.ExpectedLoad, c.runningFilter,
				configuredFilter(p)); n != nil {
				return p
			}
		}
	}
	return nil
}
