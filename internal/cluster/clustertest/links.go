package clustertest

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// This file cuts single links. Both ends still reach a third node, so gossip loses neither of them.

const (
	// handoverTime is the time after a cut by which a node that reaches all others is the Master.
	handoverTime = 45 * time.Second
	// commandLimit is the time in which a command must end although a link is cut.
	commandLimit = 4 * time.Minute
)

// CutLink keeps this node from connecting to another one, as a firewall rule does. It then gets no updates from that
// node, and cannot send it orders.
func (n *Node) CutLink(to *Node) {
	w := n.w
	w.logf(n, "cannot connect to %s", to.label)
	w.wiring.cutLinks = append(w.wiring.cutLinks, [2]*Node{n, to})
	n.BreakStream(to)
}

// Deafen keeps this node from connecting to any peer, as an outbound firewall does. The peers still receive its
// updates. If losesPeers is false, gossip keeps reporting them to this node as alive.
func (n *Node) Deafen(losesPeers bool) {
	for _, peer := range n.w.nodes {
		if peer != n {
			n.CutLink(peer)
		}
	}
	if losesPeers {
		n.w.wiring.deaf = append(n.w.wiring.deaf, n)
		n.w.gossip()
	}
}

// RestoreLinks undoes all calls of CutLink and Deafen.
func (w *World) RestoreLinks() {
	w.logf(nil, "all links are back")
	for _, link := range w.wiring.cutLinks {
		link[0].BlockStream(link[1], false)
	}
	w.wiring.cutLinks = nil
	if w.wiring.deaf != nil {
		w.wiring.deaf = nil
		w.gossip()
	}
}

func (n *Node) isCutFrom(to *Node) bool { return slices.Contains(n.w.wiring.cutLinks, [2]*Node{n, to}) }

// chooseLink returns a function that cuts a link of n, in one direction or in both.
func chooseLink(choices *storytest.Choices, n *Node) (cut func()) {
	others := slices.DeleteFunc(n.w.liveNodes(), func(m *Node) bool { return m == n })
	other := storytest.Element(choices, "other end of link", others...)
	direction := storytest.Value(choices, "direction of cut", "both", "both", "out", "in")
	return func() {
		if direction != "in" {
			n.CutLink(other)
		}
		if direction != "out" {
			other.CutLink(n)
		}
	}
}

// checkRestartable checks that no node stops a replica on another node to which its Master cannot connect.
func (n *Node) checkRestartable(o cluster.Order) {
	if o.Action != cluster.StopReplica || !n.w.isRestartWatched || n.modes.Master == "" {
		return
	}
	if master, holder := n.w.find(n.modes.Master), n.w.find(o.To); master.isCutFrom(holder) && !n.isCutFrom(holder) {
		n.w.violate("%s stops %s on %s, where the Master %s cannot start it again", n.label, o.Namespec, holder.label,
			master.label)
	}
}

// playCutLink restarts an app while a link is cut, and then lets that link come and go.
func (s *replicaStory) playCutLink(n *Node) error {
	w := s.w
	if s.choices.OneIn("Master loses link", 2) {
		n = w.find(n.modes.Master)
	}
	for _, m := range w.nodes {
		m.disk.delay = 0 // A node with a slow disk loses the replicas that a restart stops.
	}
	cut := chooseLink(s.choices, n)
	replicas := slices.DeleteFunc(s.runningReplicas(w.nodes...), func(ch *child) bool { return ch.info.Job })
	cut()
	w.Run(s.chooseTime("time since cut", 0, storytest.Value(s.choices, "longest time since cut", time.Second, handoverTime)))
	if err := s.restartDuringCut(replicas); err != nil {
		return err
	}
	w.Run(handoverTime)
	s.runToRest()
	if err := checkUnmoved(replicas, "a restart during a cut, or has stayed down"); err != nil && !s.mayAnyFail() {
		return err
	}
	replicas = slices.DeleteFunc(replicas, func(ch *child) bool { return !ch.isServing() })
	master := n.modes.Master
	for range s.choices.IntN("returns of link", 3) {
		w.RestoreLinks()
		w.Run(s.chooseTime("time with link", time.Second, 20*time.Second))
		cut()
		w.Run(s.chooseTime("time without link", time.Second, handoverTime))
	}
	w.RestoreLinks()
	s.runToRest()
	if n.modes.Master != master {
		return fmt.Errorf("a link that comes and goes has replaced the Master %q with %q", master, n.modes.Master)
	}
	return checkUnmoved(replicas, "a link that comes and goes")
}

// restartDuringCut sends a restart to any node. It may fail, but must end, and must not claim what it has not done.
func (s *replicaStory) restartDuringCut(replicas []*child) error {
	w := s.w
	p := storytest.Element(s.choices, "restarted program", s.programs...)
	request := restartInTurn(p.name.Group + ":*")
	oldPIDs := map[*child]int{}
	for _, ch := range replicas {
		if ch.info.Group == p.name.Group {
			oldPIDs[ch] = ch.info.PID
		}
	}
	if len(oldPIDs) > 0 && s.choices.OneIn("restarts at once", 3) {
		request.InTurn = false
		request.Names = nil
		for _, ch := range replicas {
			if oldPIDs[ch] != 0 && !slices.Contains(request.Names, ch.info.Namespec()) && ch.info.Name != ch.info.Program {
				request.Names = append(request.Names, ch.info.Namespec())
			}
		}
	}
	hasEnded := false
	w.isRestartWatched = true
	defer func() { w.isRestartWatched = false }()
	s.pickNode().requestWithCallback(request, func(reply cluster.Reply) {
		hasEnded = true
		outcomes, _ := reply.Result.([]cluster.ReplicaOutcome)
		for _, o := range outcomes {
			if o.Err != nil || o.Nick == "" {
				continue
			}
			ch := w.Node(o.Nick).findConfigured(o.Name)
			if pid, ran := oldPIDs[ch]; ran && (ch.info.PID == pid || ch.info.State != process.Running) {
				w.violate("the restart reports success for %s, which has not been restarted", o.Name)
			}
		}
	})
	for end := w.now + commandLimit; !hasEnded; {
		if !w.runNextEvent(end) {
			return fmt.Errorf("the restart does not end while a link is cut: %s", w.Violation)
		}
	}
	return nil
}

// cutLink cuts a link before or during a roll-out, which must end without that link.
func (s *appStory) cutLink(r *routine) {
	if s.choices.OneIn("link is cut first", 2) {
		r.sleep(s.chooseTime("cut time", 0, 2*time.Second))
	} else {
		s.awaitFaultTime(r)
	}
	d := s.pickDriver()
	if d.master != d.label {
		d = s.pickDriver()
	}
	s.noteFault()
	chooseLink(s.choices, d.Node)()
	isBehind := func(d *appDriver) bool { return d.latest.ID != s.model.last || !d.latest.Phase.Ended() }
	hasEnded := func() bool { return s.round.rollout.Phase != 0 && !slices.ContainsFunc(s.liveDrivers(), isBehind) }
	r.awaitFor(commandLimit, hasEnded)
	if !hasEnded() {
		s.violate("the roll-out does not end while a link is cut")
	}
	s.RestoreLinks()
}
