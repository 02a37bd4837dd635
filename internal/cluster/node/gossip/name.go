package gossip

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"
)

// A node yields its name only to a host that has just responded under that name, to the node itself or to a peer (see
// clones.go), and so never to its own dead predecessor. Of two such hosts, the one that more peers follow keeps the
// name.
//
// A node that has yielded neither gossips nor serves its log, so that no peer takes it for the owner, even while the
// owner restarts. It only keeps asking the owner and the peers. It takes the name when the peers have accepted it for
// nameTimeout. Their silence is not enough, because the node may be cut off from them.

const (
	// namePause is the interval between the rounds of questions in a small cluster.
	namePause = 2 * time.Second
	// nameTimeout is how long no other host must have had a name before it is free, in a small cluster. It leaves the
	// owner's daemon time to restart.
	nameTimeout = 10 * time.Second
)

// These are the messages in the event loop's inbox that concern this node's name.
type (
	// nameConflict reports that gossip knows this node's name at another address. The host there may be dead.
	nameConflict struct{ member }
	// nameRoundDue begins the next round of questions.
	nameRoundDue struct{}
	// ownAddressDoubted reports that no peer reaches this node, so its address may lead to another host.
	ownAddressDoubted struct{}
	// nameAnswer is the result of a question to a peer, or to an address that may lead to this node's namesake.
	nameAnswer struct {
		from    Peer
		verdict nameVerdict
		err     error
	}
)

// nameGuard decides whether this node may use its name. Only the event loop calls its methods, except for current and
// hasYielded.
type nameGuard struct {
	m *Membership
	// taken is the last NameTaken event. It is nil while the name is this node's.
	taken atomic.Pointer[NameTaken]

	// conflict is the host that gossip has last reported under this node's name, at the time conflictAt.
	conflict   member
	conflictAt time.Time
	// acceptedSince and acceptedAt are the times of the first and the last acceptance by a peer since the last refusal.
	acceptedSince, acceptedAt time.Time
	// isRoundScheduled is true while a timer will send nameRoundDue.
	isRoundScheduled bool
	// asking holds the recipients of the questions that are in progress.
	asking map[Peer]bool
	// ownAddr is the last advertised address that has led to this node itself.
	ownAddr string
}

func newNameGuard(m *Membership) *nameGuard {
	g := &nameGuard{m: m, asking: map[Peer]bool{}}
	if taken := m.cfg.NameTaken; taken.There != "" {
		g.taken.Store(&taken)
	}
	return g
}

// NameTaken returns the last NameTaken event, or the zero value if NameFree has followed it or there was none.
func (m *Membership) NameTaken() NameTaken { return m.name.current() }

func (g *nameGuard) current() NameTaken {
	if taken := g.taken.Load(); taken != nil {
		return *taken
	}
	return NameTaken{}
}

func (g *nameGuard) isTaken() bool { return g.taken.Load() != nil }

// hasYielded reports whether this node must hide from its peers.
func (g *nameGuard) hasYielded() bool { return g.current().IsConfirmed }

// start continues the wait from before an in-place upgrade, or else checks where this node's address leads.
func (g *nameGuard) start() {
	if g.isTaken() {
		g.m.loop.notify(g.current())
		g.beginRounds()
	}
	g.askOwnAddress()
}

// askOwnAddress finds the original of a clone that advertises the original's address, even if there is no peer.
func (g *nameGuard) askOwnAddress() {
	if addr := g.m.CurrentAddr().String(); addr != g.ownAddr {
		g.askNamesake(addr)
	}
}

func (g *nameGuard) handleConflict(other member) {
	g.conflict, g.conflictAt = other, time.Now()
	g.renewConflictOfRelease07()
	g.beginRounds()
}

func (g *nameGuard) hasRecentConflict() bool {
	return time.Since(g.conflictAt) < g.m.cfg.scaleTimeout(nameTimeout)
}

func (g *nameGuard) beginRounds() {
	if !g.isRoundScheduled {
		g.runRound()
	}
}

// runRound asks the other host and all peers who owns this node's name, as long as that is in doubt.
func (g *nameGuard) runRound() {
	g.isRoundScheduled = g.isTaken() || g.hasRecentConflict()
	if !g.isRoundScheduled {
		return
	}
	time.AfterFunc(g.m.cfg.scaleTimeout(namePause), func() { g.m.loop.inbox.put(nameRoundDue{}) })
	g.askNamesake(cmp.Or(g.current().There, g.conflict.addr))
	peers := g.m.rejoiner.namedPeers()
	for _, peer := range peers {
		g.ask(peer)
	}
	g.refreshGossipOfRelease07()
	if len(peers) == 0 {
		g.noteAcceptance()
	}
}

func (g *nameGuard) askNamesake(addr string) { g.ask(Peer{Name: g.m.cfg.Name, Addr: addr}) }

// ask sends a question in the background, unless the previous one to the same recipient is still in progress.
func (g *nameGuard) ask(to Peer) {
	if g.asking[to] {
		return
	}
	g.asking[to] = true
	g.m.loop.wg.Go(func() {
		ctx, cancel := context.WithTimeout(g.m.ctx, 2*g.m.cfg.scaleTimeout(responseTimeout))
		defer cancel()
		verdict, err := g.m.cfg.queryName(ctx, to, g.m.cfg.Name)
		g.m.loop.inbox.put(nameAnswer{from: to, verdict: verdict, err: err})
	})
}

func (g *nameGuard) handleAnswer(a nameAnswer) {
	delete(g.asking, a.from)
	isFromPeer := a.from.Name != g.m.cfg.Name
	switch epoch := g.m.cfg.Log.Epoch; {
	case errors.Is(a.err, errRelease07):
		g.handleAnswerOfRelease07(isFromPeer)
	case a.err != nil:
		g.m.cfg.Logger.Debug("cannot ask who owns the name of this node", "address", a.from.Addr, "error", a.err)
	case a.verdict.refuses(epoch):
		g.handleRefusal(a.verdict)
	case isFromPeer:
		g.noteAcceptance()
	case a.verdict.Owner.Epoch == epoch:
		g.ownAddr = a.from.Addr
	}
}

// handleRefusal handles a verdict that names another owner or is pending.
func (g *nameGuard) handleRefusal(v nameVerdict) {
	g.acceptedAt = time.Time{}
	if v.IsPending || !g.hasYielded() && !g.mustYieldTo(v.Owner) {
		return
	}
	here := g.m.CurrentAddr().String()
	if _, port, err := net.SplitHostPort(here); err == nil && here == v.Owner.Addr && v.Source != "" {
		here = net.JoinHostPort(v.Source, port)
	}
	g.yield(NameTaken{Here: here, There: v.Owner.Addr, IsConfirmed: true})
}

// mustYieldTo decides between this node and another running host with its name. Both hosts reach the same result. If
// as many peers follow each, the host to which the address leads keeps the name, or else the host that started first.
func (g *nameGuard) mustYieldTo(other nameOwner) bool {
	self := g.m.describeSelf()
	if self.Followers != other.Followers {
		return self.Followers < other.Followers
	}
	return self.Addr == other.Addr || isLaterEpoch(self.Epoch, other.Epoch)
}

func (g *nameGuard) yield(taken NameTaken) {
	if known := g.current(); known.There == taken.There && known.IsConfirmed == taken.IsConfirmed {
		return
	}
	g.taken.Store(&taken)
	g.acceptedAt = time.Time{}
	if taken.IsConfirmed {
		g.m.logServer.endStreams(errYielded, func(readerID) bool { return true })
	}
	g.m.loop.notify(taken)
	g.beginRounds()
}

// noteAcceptance records that a peer knows no other owner, and takes the name if that has lasted for nameTimeout.
func (g *nameGuard) noteAcceptance() {
	if !g.isTaken() {
		return
	}
	timeout := g.m.cfg.scaleTimeout(nameTimeout)
	if time.Since(g.acceptedAt) > timeout {
		g.acceptedSince = time.Now()
	}
	g.acceptedAt = time.Now()
	if time.Since(g.acceptedSince) < timeout {
		return
	}
	g.taken.Store(nil)
	g.m.loop.notify(NameFree{})
	g.m.exchangeState()
	g.m.rejoiner.tryNow()
}

// isLaterEpoch reports whether epoch a started after epoch b. Epochs are Unix nanoseconds in hexadecimal. An
// epoch with fewer digits lies before 2006 and comes from a clock that was not set yet, so it counts as later.
func isLaterEpoch(a, b string) bool { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) > 0 }
