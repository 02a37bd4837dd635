package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// SpareRequest is the request of a restart or a rebalance for a spare. Like a StopClaim, it counts only until its node
// is lost.
type SpareRequest struct {
	Program process.Namespec `json:"program"`
	// Node is the identifier of the node that should get the spare.
	Node string `json:"node"`
	// IsForced admits the spare whatever its page is.
	IsForced bool `json:"forced,omitempty"`
}

// ownSpareRequest is a SpareRequest of the local node.
type ownSpareRequest struct {
	SpareRequest
	owner *claimant
}

// setSpareRequests replaces the requests of one operation, and reports whether they have changed.
func (s *replicaScheduler) setSpareRequests(c *claimant, requests []SpareRequest) bool {
	if slices.Equal(c.spares, requests) {
		return false
	}
	for _, request := range slices.Concat(c.spares, requests) {
		s.touchProgram(request.Program)
	}
	c.spares = requests
	t := &s.claims
	t.spares = slices.DeleteFunc(t.spares, func(own ownSpareRequest) bool { return own.owner == c })
	for _, request := range requests {
		t.spares = append(t.spares, ownSpareRequest{SpareRequest: request, owner: c})
	}
	t.isUnpublished = true
	t.hasNews = true
	return true
}

// findSpareRequest returns a request for a spare of the program that can be fulfilled, or nil.
func (s *replicaScheduler) findSpareRequest(l *layout) *SpareRequest {
	if !l.options.AllowsSpare() {
		return nil
	}
	for _, asking := range matching(s.nodes, s.isConnected) {
		report := s.budgetReport(asking)
		if report == nil {
			continue
		}
		for _, request := range report.Spares {
			if n := s.byID[request.Node]; request.Program == l.name && n != nil && s.canTakeSpare(l, n) {
				return &request
			}
		}
	}
	return nil
}

// canTakeSpare reports whether a requested spare can run on a node.
func (s *replicaScheduler) canTakeSpare(l *layout, n *node) bool {
	hasRoom := l.options.MaxPerNode == 0 || l.active[n] < l.options.MaxPerNode
	return l.options.AllowsSpare() && l.plan == nil && hasRoom && s.rejectNode(l, n) == ""
}

// requestedSpares holds the spares of one rolling restart or rebalance.
type requestedSpares struct {
	scheduler *replicaScheduler
	claimant  *claimant
	isForced  bool
	// stages has an entry for each program for which the command has asked for a spare.
	stages map[process.Namespec]spareStage
	// isStale is true if the requests have changed since the layouts were built.
	isStale bool
}

// spareStage says how far a requested spare has come. Each stage counts as progress of the request.
type spareStage int

const (
	spareRequested spareStage = iota + 1
	spareServing
	spareFailed
)

func newRequestedSpares(s *replicaScheduler, c *claimant, isForced bool) requestedSpares {
	return requestedSpares{scheduler: s, claimant: c, isForced: isForced, stages: map[process.Namespec]spareStage{}}
}

// require asks for a spare on n if the stop of a replica needs one. It returns a clause that says why the stop has to
// wait for the spare, or one that says how the spare has failed. A failure is returned once, and ends the request.
func (p *requestedSpares) require(l *layout, r *replica, n *node) (delay, failure string) {
	s := p.scheduler
	if p.stages[l.name] == spareFailed || !s.canTakeSpare(l, n) || !s.lacksStandIn(l, r) {
		return "", ""
	}
	// Only the requesting node applies this rule. A node with release 0.7 would wait for a spare that the Master denies.
	if p.stages[l.name] == 0 && l.needsSoleAccess(r) {
		return "", ""
	}
	p.stages[l.name] = max(p.stages[l.name], spareRequested)
	others := matching(p.claimant.spares, func(request SpareRequest) bool { return request.Program != l.name })
	if failure := s.explainSpareFailure(l); failure != "" {
		p.stages[l.name] = spareFailed
		p.set(others)
		return "", failure
	}
	p.set(append(others, SpareRequest{Program: l.name, Node: n.id.Identifier, IsForced: p.isForced}))
	if l.spare == nil || !s.serves(l.spare.replica) {
		return l.describeSpareWait(), ""
	}
	p.stages[l.name] = spareServing
	return "", ""
}

// keepFor withdraws the requests for the programs that have no replica among the targets.
func (p *requestedSpares) keepFor(targets []*restartTarget) {
	p.set(matching(p.claimant.spares, func(request SpareRequest) bool {
		return slices.ContainsFunc(targets, func(t *restartTarget) bool { return t.layout.name == request.Program })
	}))
}

func (p *requestedSpares) set(requests []SpareRequest) {
	hasChanged := p.scheduler.setSpareRequests(p.claimant, requests)
	p.isStale = p.isStale || hasChanged
}

// awaitRemoval makes the command wait until its spares are gone, unless another command has asked for them too.
func (p *requestedSpares) awaitRemoval(state *requestState) {
	state.isWaiting = state.isWaiting || p.isStale
	p.isStale = false
	for name, stage := range p.stages {
		state.steps += int(stage)
		l := p.scheduler.layoutOf(name)
		if l == nil {
			continue
		}
		for _, v := range matching(l.view.Surplus, func(v ReplicaView) bool { return v.IsSpare && !v.IsStandIn }) {
			state.await(v)
		}
		if l.spare != nil && l.spare.isEnding {
			state.await(*l.view.Spare())
		}
	}
}
