package cluster

import (
	"slices"
	"time"
)

// Only the Master starts replicas, so a replica may be stopped only if the Master reaches the node that will start it
// again. A node notices a cut link only after several ticks. Before a command stops a replica, the command therefore
// tests the link between the Master and that node with a roll call:
//
//  1. The node that runs the command publishes a RollCall.
//  2. The Master publishes the same RollCall.
//  3. The called node publishes the RollCall with IsAnswered set.
//  4. The Master publishes the answered RollCall too. The node that runs the command then withdraws its RollCall,
//     and the Master and the called node withdraw theirs.

// answerValidity is how long the answer to a RollCall counts.
const answerValidity = 2 * time.Second

// RollCall asks whether the Master and a node reach each other. Asker and Node are identifiers.
type RollCall struct {
	Asker string `json:"asker"`
	// ID is unique among all calls that the asker has ever made.
	ID         int64  `json:"id"`
	Node       string `json:"node"`
	IsAnswered bool   `json:"answered,omitempty"`
}

func (c RollCall) answered() RollCall {
	c.IsAnswered = true
	return c
}

// ownCall is a RollCall of the local node.
type ownCall struct {
	RollCall
	// validUntil is zero until the answer has arrived.
	validUntil time.Time
	// waiting lists the programs that must be reviewed when the call ends.
	waiting []*program
}

// ConfirmNode waits until the Master has shown that it can start replicas on a node. The result is true.
type ConfirmNode struct{ Nick string }

func (ConfirmNode) request() {}

func (s *replicaScheduler) requestConfirmation(r ConfirmNode) (*replicaRequest, error) {
	n := s.nodeByNick(r.Nick)
	if n == nil {
		return nil, fault(BadName, "%s is not a node of the cluster", r.Nick)
	}
	return &replicaRequest{advance: func() requestState {
		if reason := s.confirmOrders(n, nil); reason != "" {
			return requestState{isWaiting: true, err: fault(Failed, "%s", reason)}
		}
		return requestState{result: true}
	}}, nil
}

// receives reports whether n has last said that it gets the updates of m.
func (n *node) receives(m *node) bool {
	state := n.modes.Instances[m.id.Identifier]
	return n == m || state == InstanceRunning || state == InstanceChecked
}

// explainNoOrders returns the reason why the Master cannot send orders to n. It returns "" if the local node knows no
// such reason.
func (s *replicaScheduler) explainNoOrders(n *node) string {
	switch {
	case s.master == nil:
		return "the cluster has no Master"
	case !s.isConnected(n):
		return n.id.Nick + " does not respond"
	case !s.master.receives(n):
		return "the Master " + s.master.id.Nick + " does not reach " + n.id.Nick
	}
	return ""
}

// confirmOrders returns "" if the Master has recently reached n. Otherwise it returns the reason as a clause for a
// message, and starts a roll call to n if an answer is possible. When the answer arrives, the scheduler reviews p
// again, unless p is nil.
func (s *replicaScheduler) confirmOrders(n *node, p *program) string {
	if reason := s.explainNoOrders(n); reason != "" || n == s.master || !s.master.hasReported || !n.hasReported {
		return reason
	}
	t, now := &s.claims, s.core.currentTime()
	call := t.ownCalls[n]
	if call != nil && call.validUntil.After(now) {
		return ""
	}
	if call == nil || !call.validUntil.IsZero() {
		call = &ownCall{RollCall: RollCall{Asker: s.cfg.Self, ID: t.nextID(now), Node: n.id.Identifier}}
		t.ownCalls[n] = call
	}
	if p != nil {
		call.waiting = appendNew(call.waiting, p)
	}
	return n.id.Nick + " has not answered the Master " + s.master.id.Nick
}

// hasAnswered reports whether a node has published the answer to a call.
func (s *replicaScheduler) hasAnswered(n *node, call RollCall) bool {
	return n != nil && s.isConnected(n) && slices.Contains(s.claims.peers[n].Calls, call.answered())
}

// collectAnswers ends the local calls that have their answer, or cannot get one.
func (s *replicaScheduler) collectAnswers() {
	for _, n := range s.nodes {
		call := s.claims.ownCalls[n]
		if call == nil {
			continue
		}
		witness := s.master
		if witness == s.self {
			witness = n
		}
		switch {
		case n == s.master || s.explainNoOrders(n) != "":
			delete(s.claims.ownCalls, n)
		case call.validUntil.IsZero() && s.hasAnswered(witness, call.RollCall):
			call.validUntil = s.core.currentTime().Add(answerValidity)
		default:
			continue
		}
		for _, p := range call.waiting {
			s.touchProgram(p.name)
		}
		call.waiting = nil
	}
}

// reviewCalls derives the calls that the local node publishes: its own, those that it repeats as the Master, and its
// answers.
func (s *replicaScheduler) reviewCalls() {
	var calls []RollCall
	for _, n := range s.nodes {
		if call := s.claims.ownCalls[n]; call != nil && call.validUntil.IsZero() {
			calls = append(calls, call.RollCall)
		}
		for _, call := range s.claims.peers[n].Calls {
			switch {
			case !s.isConnected(n):
			case s.master == s.self && call.Asker == n.id.Identifier:
				// If the asker is also the called node, its call proves that it reaches the Master. The arrival of this
				// answer proves the other direction to the asker.
				call.IsAnswered = call.Node == call.Asker || s.hasAnswered(s.byID[call.Node], call)
				calls = append(calls, call)
			case n == s.masterNode() && call.Node == s.cfg.Self && call.Asker != s.cfg.Self:
				calls = append(calls, call.answered())
			}
		}
	}
	if !slices.Equal(calls, s.claims.calls) {
		s.claims.calls = calls
		s.claims.isUnpublished = true
	}
}

// isHidden reports whether n is hidden from the local node: the local node receives no updates from n, but the Master
// does, and still sends orders to n.
func (s *replicaScheduler) isHidden(n *node) bool {
	return s.master != nil && n.silentEpoch != "" && s.master.receives(n)
}

// isBehindCut reports whether the local node receives no updates from n, but one of its peers does. Unlike isHidden, it
// needs no Master.
func (s *replicaScheduler) isBehindCut(n *node) bool {
	return n.silentEpoch != "" &&
		slices.ContainsFunc(s.nodes, func(peer *node) bool { return peer.state == InstanceRunning && peer.seesRunning(n) })
}

// dropMovedCopies deletes the last known copy of a replica on a hidden node if a connected node also has a copy of that
// replica. The Master sees both nodes, so the second copy means that the Master has moved the replica.
func (s *replicaScheduler) dropMovedCopies(l *layout, copies map[copyID]*replicaCopy) {
	if l.isOnEachNode() {
		return
	}
	for id := range copies {
		hasCopy := func(n *node) bool { return s.isConnected(n) && copies[copyID{node: n, name: id.name}] != nil }
		if s.isHidden(id.node) && slices.ContainsFunc(l.nodes, hasCopy) {
			delete(copies, id)
		}
	}
}

// IsHidden reports whether the local node does not reach a node to which the Master gives orders. The view's facts
// about that node are then out of date.
func (v *View) IsHidden(n *InstanceView) bool {
	master := v.Master()
	return master != nil && master != v.Self && master.Modes.Master == master.Identifier &&
		n.State == InstanceStopped && n.DownReason.Kind == IsUnresponsive &&
		master.Modes.Instances[n.Identifier] == InstanceRunning
}

// AwaitsHandover reports whether the cluster has to elect another Master because of a cut link. That is the case if
// neither the local node nor the Master reaches some node, but a peer still does. The cluster then elects such a peer.
func (v *View) AwaitsHandover() bool {
	return slices.ContainsFunc(v.Instances, func(n *InstanceView) bool { return v.IsBehindCut(n) && !v.IsHidden(n) })
}

// IsBehindCut reports whether the local node does not reach a node that one of its peers still reaches.
func (v *View) IsBehindCut(n *InstanceView) bool {
	isSilent := n.State == InstanceStopped && n.DownReason.Kind == IsUnresponsive
	return isSilent && slices.ContainsFunc(v.Instances, func(peer *InstanceView) bool {
		return peer.State == InstanceRunning && peer.Modes.Instances[n.Identifier] == InstanceRunning
	})
}

// CannotAnswer reports whether the link to n has long worked in only one direction: the local node reaches n, but n
// does not reach the local node.
func (v *View) CannotAnswer(n *InstanceView) bool {
	return n != v.Self && n.State == InstanceRunning && (n.Problem != "" || v.Self.Problem != "") &&
		n.Modes.Instances[v.Self.Identifier] == InstanceStopped
}
