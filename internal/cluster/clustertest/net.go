package clustertest

import (
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// The longest and the shortest time after which gossip tells about the loss and the return of a node.
const (
	minLoss, maxLoss     = 300 * time.Millisecond, 3500 * time.Millisecond
	minReturn, maxReturn = 10 * time.Millisecond, time.Second
)

// gossip makes every node learn, each after its own delay, what has changed in the world.
func (w *World) gossip() {
	for _, a := range w.nodes {
		if a.core == nil {
			continue
		}
		if a.second && !a.twin.member() {
			a.inherit()
		}
		for _, b := range w.nodes {
			if a != b {
				w.watch(a, b)
			}
		}
	}
}

// watch has one node find out, after a while, whether another one is there.
func (w *World) watch(a, b *Node) {
	up := w.reaches(a, b) && !b.frozen && !a.frozen && a.knows(b) && !b.second && a.twin != b
	a.contacts[b.rank].hears(up, w.now)
	if up == a.sees[b.rank] {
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
		now := w.reaches(a, b) && !b.frozen && !b.second
		if now != up || now == a.sees[b.rank] {
			return
		}
		if !now {
			a.lose(b, "gossip")
			return
		}
		w.spread(b, a)
		a.meet(b)
		if a.second {
			a.step(cluster.NameTaken{Here: "the second", There: "the first"})
		}
		a.follow(b)
	})
}

// follow connects a node to the stream of another one; the whole Report comes first.
func (n *Node) follow(peer *Node) {
	w := n.w
	if n.core == nil || !w.reaches(n, peer) {
		return
	}
	if !n.hears(peer) {
		n.reconnect(peer)
		return
	}
	w.order++
	stream := int(w.order)
	n.streams[peer.rank] = stream
	report := peer.core.Report()
	report.Tick.Wall, report.Tick.Mono = peer.wall(), peer.mono()
	n.receive(peer, stream, false, func() { n.step(cluster.PeerReport{Report: report}) })
}

// receive delivers a message of a stream, in order and only while the stream lives.
func (n *Node) receive(peer *Node, stream int, tick bool, deliver func()) {
	w, run := n.w, n.run
	at := max(peer.queues[n.rank], w.now) + w.delay()
	peer.queues[n.rank] = at
	after := w.after
	if tick {
		after = w.regularly
	}
	after(at-w.now, func() {
		ok := func() bool { return n.core != nil && n.run == run && n.streams[peer.rank] == stream }
		if !ok() {
			return
		}
		if w.cut[[2]int{peer.rank, n.rank}] {
			n.streams[peer.rank] = 0 // the connection breaks; it comes back when gossip says so, or by a Resync
			n.reconnect(peer)
			return
		}
		if n.frozen {
			n.held = append(n.held, func() {
				if ok() {
					deliver()
				}
			})
			return
		}
		deliver()
	})
}

// reconnect tries to follow a peer again for as long as gossip sees it.
func (n *Node) reconnect(peer *Node) {
	run := n.run
	var try func()
	try = func() {
		switch {
		case n.core == nil || n.run != run || !n.sees[peer.rank] || n.streams[peer.rank] != 0:
		case n.frozen:
			n.held = append(n.held, try)
		case n.w.reaches(n, peer):
			n.follow(peer)
		default:
			n.reconnect(peer)
		}
	}
	n.w.after(n.w.between(100*time.Millisecond, time.Second), try)
}

// breakStreams cuts the connections that others have to a node that is gone.
func (n *Node) breakStreams() {
	for _, peer := range n.w.nodes {
		if peer.core != nil && peer.streams[n.rank] != 0 {
			peer.streams[n.rank] = 0
			peer.reconnect(n)
		}
	}
}

// closeStreams closes these connections behind what was sent already.
func (n *Node) closeStreams() {
	for _, peer := range n.w.nodes {
		if peer.core == nil || peer == n || peer.streams[n.rank] == 0 {
			continue
		}
		peer.receive(n, peer.streams[n.rank], false, func() {
			peer.streams[n.rank] = 0
			peer.reconnect(n)
		})
	}
}

// carryOut does what an effect of the core asks for.
func (n *Node) carryOut(e cluster.Effect) {
	w := n.w
	switch e := e.(type) {
	case cluster.Share:
		n.checkShare(e)
		n.checkPatience(e)
		n.checkDelivered(e)
		d := n.garble(e.Delta)
		tick, gone := d.Tick != nil, d.Removed
		var ev cluster.Event = cluster.PeerDelta{Identifier: n.id.Identifier, Epoch: n.epoch, Seq: e.Seq, Delta: d} // one for all
		for _, peer := range w.nodes {
			if peer == n || peer.core == nil || peer.streams[n.rank] == 0 {
				continue
			}
			c := &peer.contacts[n.rank]
			c.missed = w.happens(300) && !c.missed
			if c.missed { // a stream that loses two ticks in a row counts as broken, which is for Sever
				continue
			}
			stream := peer.streams[n.rank]
			peer.receive(n, stream, tick, func() {
				if gone != nil {
					peer.forgetStart(n, *gone)
				}
				peer.step(ev)
			})
			if w.happens(300) {
				peer.receive(n, stream, tick, func() { peer.step(ev) })
			}
		}
	case cluster.Resync:
		for _, peer := range w.nodes {
			if peer.id.Identifier == e.Identifier {
				n.streams[peer.rank] = 0
				n.reconnect(peer)
			}
		}
	case cluster.Send:
		n.checkOrder(e.Order)
		w.checkOnce(e.Order)
		n.checkFrozen(e.Order)
		n.checkDesiredOrder(e.Order)
		n.send(e.Order)
	case cluster.Reply:
		n.checkReply(e)
	case cluster.SaveFrozen:
		n.cfg.Frozen, n.savedFrozen = e.Frozen, e.Frozen
	case cluster.SaveTerm:
		n.term = e.Term
		n.checkTerms()
	case cluster.End:
		w.tell(n, "%s", map[bool]string{true: "restarts", false: "shuts down"}[e.Restart])
		n.closeStreams()
		n.core = nil
		w.gossip()
		if e.Restart {
			w.after(w.between(100*time.Millisecond, time.Second), n.Start)
		}
	case cluster.Log:
		if e.Level == cluster.Error {
			w.healed(n, e.Message)
		}
		if e.Level > cluster.Debug {
			w.tell(n, "%s", e.Message)
		}
	}
}

// send delivers an order, and tells the sender when it could not be carried out.
func (n *Node) send(o cluster.Order) {
	w, run := n.w, n.run
	failed := func(err error, lost bool) {
		w.after(w.delay(), func() {
			if n.core != nil && n.run == run {
				delete(n.ending, place{Namespec: o.Namespec, on: o.To})
				n.step(cluster.OrderFailed{
					Order:          o,
					Reason:         err.Error(),
					Lost:           lost,
					AlreadyStarted: errors.Is(err, process.ErrAlreadyStarted),
				})
			}
		})
	}
	to := w.find(o.To)
	if o.To == n.id.Identifier {
		to = n
	}
	if w.blow > 0 && o.Action == cluster.StartProcess && to != n && slices.Contains(survivors, o.Namespec.String()) {
		w.after(w.blow, func() {
			to.Kill()
			w.after(minLoss/2, to.Start)
		})
		w.blow = 0
	}
	w.after(n.orderWay(o, to), func() {
		if to != n && !w.reaches(n, to) || to.core == nil {
			failed(errors.New("connection refused"), true)
			return
		}
		arrive := func() { to.obey(o, n, failed) }
		if to.frozen {
			to.held = append(to.held, arrive)
			return
		}
		arrive()
	})
}

// clocksOff is what the clocks of nodes may be off, in seconds.
const clocksOff = 1

// obey asks the core of the receiver whether an order is to be carried out, and does it.
func (n *Node) obey(o cluster.Order, from *Node, failed func(error, bool)) {
	received := cluster.OrderReceived{ID: 1, Order: o}
	n.prepare(received)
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
			if late := from.mono() - o.Until; late > clocksOff {
				n.w.violate("%s carries out %s %s, which was given up %.1f s ago", n.id.Nick, o.Action, o.Namespec,
					late)
			}
			taken = append(taken, e.Order)
		case cluster.Refuse:
			failed(errors.New(e.Reason), false)
		default:
			n.carryOut(e)
		}
		if n.core == nil {
			return
		}
	}
	for _, o := range taken { // when the others have been told what the core has to say about it
		if err := n.execute(o, from); err != nil {
			failed(err, false)
		}
	}
	if n.core == nil { // that was the last to stop, and the cluster has ended
		return
	}
	n.checkStep()
	n.lookSoon()
	n.arm()
}
