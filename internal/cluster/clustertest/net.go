package clustertest

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// These are the shortest and longest delays after which gossip reports the loss or the return of a node.
const (
	minLoss, maxLoss     = 300 * time.Millisecond, 3500 * time.Millisecond
	minReturn, maxReturn = 10 * time.Millisecond, time.Second
)

// messageCounts counts the messages on the streams between all nodes.
type messageCounts struct {
	ticks, others int
	// bytes is the size of the messages other than ticks. It is counted only with countsBytes, which is slow.
	bytes       int
	countsBytes bool
}

func (c *messageCounts) addBytes(message any) {
	if !c.countsBytes {
		return
	}
	data, err := json.Marshal(message)
	if err != nil {
		panic(err)
	}
	c.bytes += len(data)
}

// gossip makes every node detect the changes in connectivity, each after its own random delay.
func (w *World) gossip() {
	for _, a := range w.nodes {
		if a.core == nil {
			continue
		}
		if a.isDuplicate && !a.twin.isMember() {
			a.inheritName()
		}
		for _, b := range w.nodes {
			if a != b {
				w.detectPeer(a, b)
			}
		}
	}
}

// detectPeer makes node a detect, after a random delay, whether node b has become reachable or unreachable.
func (w *World) detectPeer(a, b *Node) {
	up := w.reaches(a, b) && !b.frozen && !a.frozen && a.knows(b) && !b.isDuplicate && a.twin != b
	a.contacts[b.index].setConnected(up, w.now)
	if up == a.sees[b.index] {
		return
	}
	wait := w.between(minReturn, maxReturn)
	if !up {
		wait = w.between(minLoss, maxLoss)
	}
	run := a.run
	w.after(wait, func() {
		if a.core == nil || a.run != run || a.frozen {
			return
		}
		now := w.reaches(a, b) && !b.frozen && !b.isDuplicate
		if now != up || now == a.sees[b.index] {
			return
		}
		if !now {
			a.peerLeft(b, "gossip")
			return
		}
		w.spreadDeaths(b, a)
		a.peerJoined(b)
		if a.isDuplicate {
			a.step(cluster.NameTaken{Here: "the second", There: "the first"})
		}
		a.openStream(b)
	})
}

// openStream connects the node to a peer's stream of state changes. The first message is the peer's full
// Report.
func (n *Node) openStream(peer *Node) {
	w := n.w
	if n.core == nil || !w.reaches(n, peer) {
		return
	}
	if !n.tryStream(peer) {
		n.reconnect(peer)
		return
	}
	w.order++
	stream := int(w.order)
	n.streams[peer.index] = stream
	report := peer.core.Report()
	report.Tick.Wall, report.Tick.Mono = peer.wall(), peer.mono()
	w.sent.addBytes(&report)
	n.receive(peer, stream, false, func() { n.step(cluster.PeerReport{Report: report}) })
}

// receive delivers a message on a peer's stream. Messages arrive in order, and only while the stream is still
// open.
func (n *Node) receive(peer *Node, stream int, tick bool, deliver func()) {
	w, run := n.w, n.run
	at := max(peer.lastMessageAt[n.index], w.now) + w.delay()
	peer.lastMessageAt[n.index] = at
	after := w.after
	if tick {
		after = w.afterTick
		w.sent.ticks++
	} else {
		w.sent.others++
	}
	after(at-w.now, func() {
		ok := func() bool { return n.core != nil && n.run == run && n.streams[peer.index] == stream }
		if !ok() {
			return
		}
		if w.cut[[2]int{peer.index, n.index}] {
			// The connection breaks. It is reopened when gossip finds the peer again, or by a Resync effect.
			n.streams[peer.index] = 0
			n.reconnect(peer)
			return
		}
		if n.frozen {
			n.deferred = append(n.deferred, func() {
				if ok() {
					deliver()
				}
			})
			return
		}
		deliver()
	})
}

// reconnect keeps trying to reopen the stream of a peer for as long as gossip reports that peer as alive.
func (n *Node) reconnect(peer *Node) {
	run := n.run
	var try func()
	try = func() {
		switch {
		case n.core == nil || n.run != run || !n.sees[peer.index] || n.streams[peer.index] != 0:
		case n.frozen:
			n.deferred = append(n.deferred, try)
		case n.w.reaches(n, peer):
			n.openStream(peer)
		default:
			n.reconnect(peer)
		}
	}
	n.w.after(n.w.between(100*time.Millisecond, time.Second), try)
}

// breakStreams abruptly closes the streams that peers have opened to this node. Messages in transit are lost.
func (n *Node) breakStreams() {
	for _, peer := range n.w.nodes {
		if peer.core != nil && peer.streams[n.index] != 0 {
			peer.streams[n.index] = 0
			peer.reconnect(n)
		}
	}
}

// closeStreams gracefully closes the streams that peers have opened to this node. Messages in transit still
// arrive.
func (n *Node) closeStreams() {
	for _, peer := range n.w.nodes {
		if peer.core == nil || peer == n || peer.streams[n.index] == 0 {
			continue
		}
		peer.receive(n, peer.streams[n.index], false, func() {
			peer.streams[n.index] = 0
			peer.reconnect(n)
		})
	}
}

// share checks a change of the node's Report, and sends it to the peers.
func (n *Node) share(e cluster.Share) {
	w := n.w
	if changesOnlyTickets(n.modes, e.Delta) {
		// A stored story keeps its random choices, however often the nodes publish their tickets.
		w.rnd, w.ticketRand = w.ticketRand, w.rnd
		maxDelay := w.cfg.MaxDelay
		if w.isScripted {
			w.cfg.MaxDelay = 1 // A transcript keeps its times too.
		}
		defer func() { w.rnd, w.ticketRand, w.cfg.MaxDelay = w.ticketRand, w.rnd, maxDelay }()
	}
	n.checkShare(e)
	n.checkNoEarlyTimeout(e)
	n.checkDelivered(e)
	d := n.filterDelta(e.Delta)
	tick, gone := d.Tick != nil, d.Removed
	// All peers share this event value, which saves an allocation for each peer.
	var ev cluster.Event = cluster.PeerDelta{Identifier: n.id.Identifier, Epoch: n.epoch, Seq: e.Seq, Delta: d}
	for _, peer := range w.nodes {
		if peer == n || peer.core == nil || peer.streams[n.index] == 0 {
			continue
		}
		c := &peer.contacts[n.index]
		c.missed = w.injectsFault(300) && !c.missed
		// Never drop two messages in a row, because the stream would then count as broken. BreakStream
		// tests that case.
		if c.missed {
			continue
		}
		if !tick {
			w.sent.addBytes(&d)
		}
		stream := peer.streams[n.index]
		peer.receive(n, stream, tick, func() {
			if gone != nil {
				peer.forgetStart(n, *gone)
			}
			peer.step(ev)
		})
		if w.injectsFault(300) {
			peer.receive(n, stream, tick, func() { peer.step(ev) })
		}
	}
}

// changesOnlyTickets reports whether a Delta changes nothing but the tickets and the pending stops in the Modes.
func changesOnlyTickets(before cluster.Modes, d cluster.Delta) bool {
	if d.ModesChange == nil || d.ModesChange.Status != nil || len(d.ModesChange.Instances) > 0 {
		return false
	}
	after, _ := d.ModesAfter(before)
	hasNewDetails := !slices.Equal(before.Tickets, after.Tickets) || !slices.Equal(before.PendingStops, after.PendingStops)
	return hasNewDetails && slices.Equal(before.PendingStarts, after.PendingStarts) &&
		slices.Equal(before.Jobs, after.Jobs) && slices.Equal(before.Lost, after.Lost) && slices.Equal(before.Done, after.Done)
}

// applyEffect checks and performs one effect that the core has returned.
func (n *Node) applyEffect(e cluster.Effect) {
	w := n.w
	switch e := e.(type) {
	case cluster.Share:
		n.share(e)
	case cluster.Resync:
		for _, peer := range w.nodes {
			if peer.id.Identifier == e.Identifier {
				n.streams[peer.index] = 0
				n.reconnect(peer)
			}
		}
	case cluster.Send:
		n.checkOrder(e.Order)
		w.checkNoDuplicate(e.Order)
		n.checkFrozen(e.Order)
		n.checkDesiredOrder(e.Order)
		n.checkRestartable(e.Order)
		n.sendOrder(e.Order)
	case cluster.Reply:
		n.checkReply(e)
	case cluster.SaveFrozen:
		n.cfg.Frozen = e.Frozen
		n.savedFrozen = e.Frozen
	case cluster.SaveAssignments:
		n.savedAssignments = e.Assignments
	case cluster.SaveRecords:
		n.savedRecords = e.Stored
	case cluster.CheckReplica:
		n.checkReplica(e)
	case cluster.SaveSettings:
		n.saveSettings(e.File)
	case cluster.SaveTerm:
		n.term = e.Term
		n.checkTerms()
	case cluster.End:
		w.logf(n, "%s", map[bool]string{true: "restarts", false: "shuts down"}[e.Restart])
		n.closeStreams()
		n.core = nil
		w.gossip()
		if e.Restart {
			w.after(w.between(100*time.Millisecond, time.Second), n.Start)
		}
	case cluster.Log:
		if e.Level == cluster.Error {
			w.recordHealing(n, e.Message)
		}
		if e.Level > cluster.Debug {
			w.logf(n, "%s", e.Message)
		}
	}
}

// sendOrder delivers a command to its target node, and notifies the sender's core if the command fails.
func (n *Node) sendOrder(o cluster.Order) {
	w, run := n.w, n.run
	failed := func(err error, lost bool) {
		w.after(w.delay(), func() {
			if n.core != nil && n.run == run {
				delete(n.runningAtShutdown, placement{Namespec: o.Namespec, on: o.To})
				n.step(cluster.OrderFailed{
					Order:          o,
					Reason:         err.Error(),
					Lost:           lost,
					AlreadyStarted: errors.Is(err, process.ErrAlreadyStarted),
					NotRunning:     errors.Is(err, process.ErrNotRunning),
					Overtaken:      errors.Is(err, errOvertaken),
				})
			}
		})
	}
	to := w.find(o.To)
	if o.To == n.id.Identifier {
		to = n
	}
	if to == n && o.Action.ConcernsReplica() {
		// The driver executes such an order without asking the core.
		n.afterInRun(n.orderDelay(o, n), func() {
			if err := n.executeReplicaOrder(o); err != nil {
				failed(err, false)
			}
		})
		return
	}
	if w.secondLoss > 0 && o.Action == cluster.StartProcess && to != n &&
		slices.Contains(survivors, o.Namespec.String()) {
		w.after(w.secondLoss, func() {
			to.Kill()
			w.after(minLoss/2, to.Start)
		})
		w.secondLoss = 0
	}
	w.after(n.orderDelay(o, to), func() {
		if to != n && !w.reaches(n, to) || n.isCutFrom(to) || to.core == nil {
			failed(errors.New("connection refused"), true)
			return
		}
		arrive := func() { to.receiveOrder(o, n, failed) }
		if to.frozen {
			to.deferred = append(to.deferred, arrive)
			return
		}
		arrive()
	})
}

// clockTolerance is the time, in seconds, by which clock drift may make a node execute a command after its
// deadline.
const clockTolerance = 1

// receiveOrder passes a command to the receiving node's core, and executes the command if the core accepts it.
func (n *Node) receiveOrder(o cluster.Order, from *Node, failed func(error, bool)) {
	received := cluster.OrderReceived{ID: 1, Order: o}
	n.flushBatch(received)
	if n.core == nil {
		failed(errors.New("connection reset"), true)
		return
	}
	n.w.Steps++
	term := n.modes.Term
	var taken []cluster.Order
	for _, e := range n.core.Step(n.clock(), received) {
		switch e := e.(type) {
		case cluster.Execute:
			if o.Term < term {
				n.w.violate("%s carries out an order of term %d in term %d", n.id.Nick, o.Term, term)
			}
			if late := from.mono() - o.Until; late > clockTolerance {
				n.w.violate("%s carries out %s %s, which was given up %.1f s ago", n.id.Nick, o.Action, o.Namespec,
					late)
			}
			taken = append(taken, e.Order)
		case cluster.Refuse:
			if e.Overtaken {
				failed(errOvertaken, false)
			} else {
				failed(errors.New(e.Reason), false)
			}
		default:
			n.applyEffect(e)
		}
		if n.core == nil {
			return
		}
	}
	// Execute the commands only now, after the core's other effects have been sent to the peers.
	for _, o := range taken {
		if err := n.execute(o, from); err != nil {
			failed(err, false)
		}
	}
	// The command stopped the last process, which completed the shutdown of the cluster.
	if n.core == nil {
		return
	}
	n.checkStep()
	n.scheduleDependencyCheck()
	n.armTimer()
}

var errOvertaken = errors.New("a user has stopped the process since")
