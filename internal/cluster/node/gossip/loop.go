package gossip

import (
	"context"
	"errors"
	"log/slog"
	"sort"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// streamBuffer is the capacity of the channel through which all followers report to the event loop.
	streamBuffer = 256
)

// Member describes a peer in memberlist's member list.
type Member struct {
	Name, Addr string
	Meta       Meta
	// Joined is true from the peer's Joined event until its Left event.
	Joined bool
	// StreamUp is true while this node follows the peer's log.
	StreamUp bool

	// formerAddr is the result of peer.formerAddr.
	formerAddr string
}

var (
	errNotMember = errors.New("the node is not a member any more")
	errReopened  = errors.New("the stream is being reopened")
)

// loop is the event loop of a Membership. It merges the reports of memberlist and of the followers into one
// sequence of events. Only its goroutine accesses peers; other goroutines read the published view.
type loop struct {
	cfg             *Config
	log             *slog.Logger
	inbox           *inbox
	streams         chan followerReport
	remember        func(name, addr string)
	closeConnection func(addr string)
	// requestBroadcast makes memberlist send its pending messages to other nodes immediately.
	requestBroadcast func()
	// isFollowedBy reports whether the named peer follows this node's log.
	isFollowedBy func(name string) bool
	// endStreams is logServer.endStreams.
	endStreams func(reason error, matches func(readerID) bool)
	// probePeer pings a peer directly and puts a probeResult into the inbox.
	probePeer func(p *peer, at member, pause time.Duration)
	name      *nameGuard

	// askWitnesses asks other nodes to ping a silent peer.
	askWitnesses func(peer string)
	// testLink connects to a peer, and puts a dialFailed into the inbox if that fails.
	testLink func(p *peer, name string)

	peers map[string]*peer
	view  atomic.Pointer[[]Member]

	ctx context.Context
	wg  sync.WaitGroup // wg counts the running followers.
}

// peer is the event loop's state for one member of the cluster.
type peer struct {
	member
	Contact
	// isStreamUp is true from a StreamUp event until the next StreamDown event.
	isStreamUp bool
	follower   *follower
	// heardAt is when the peer last showed a sign of life: any byte of its stream, or a response to a probe.
	heardAt timestamp
	// deadSince is when memberlist last declared the peer dead, or when this node last tried to correct that.
	deadSince timestamp
	// isSuspected is the value in the last Suspicion event since the peer joined.
	isSuspected bool
	// lastDataAt is when the peer's stream last delivered an entry or a snapshot.
	lastDataAt atomic.Pointer[time.Time]
	// overdue calls testLink when the stream falls silent. It is nil before the first data.
	overdue *time.Timer
	// isUnreachable is set when testLink fails. It is cleared when data arrives, or a witness reaches the peer.
	isUnreachable bool

	// successor is another run that memberlist now knows under the peer's name, or nil. See successor.go.
	successor *member
	// gossipedEpoch is the epoch in the peer's most recent gossip update.
	gossipedEpoch string
	// epoch and seq are the position in the peer's log: the epoch and the number of the last delivered entry.
	// The epoch is empty if there is no position yet.
	epoch string
	seq   uint64
	// seqAtLastUpdate is the value that seq had at the previous gossip update.
	seqAtLastUpdate uint64
	// lastStreamError is the most recently logged reason why the stream cannot be opened.
	lastStreamError string
	// followsUs is the value of FollowsUs in the most recent StreamFailed event.
	followsUs bool
}

// awaitsSnapshot reports whether a snapshot has been requested from the peer. A new request would discard the work that
// a slow peer has already done.
func (p *peer) awaitsSnapshot() bool {
	isRequesting := p.follower != nil && p.follower.isRequesting.Load()
	isRequested := p.isStreamUp || isRequesting
	return isRequested && p.epoch == ""
}

// formerAddr returns the outdated address under which memberlist knows the present run of the peer. It returns "" if
// that run has not changed its address, or if memberlist still has the entry of an earlier run.
func (p *peer) formerAddr() string {
	if p.initialAddr == p.addr || p.meta.Epoch != p.gossipedEpoch {
		return ""
	}
	return p.initialAddr
}

func newLoop(ctx context.Context, cfg *Config, remember func(name, addr string)) *loop {
	l := &loop{
		cfg:      cfg,
		log:      cfg.Logger,
		inbox:    newInbox(),
		streams:  make(chan followerReport, streamBuffer),
		remember: remember,
		peers:    map[string]*peer{},
		ctx:      ctx,
	}
	l.publishMembers()
	return l
}

func (l *loop) run() {
	defer l.wg.Wait()
	l.name.start()
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-l.inbox.signal:
			for _, message := range l.inbox.drain() {
				l.handle(message)
			}
			l.publishMembers()
			l.requestBroadcast()
		case r := <-l.streams:
			if p := l.peers[r.from.name]; p != nil && p.follower == r.from {
				l.handleFollowerReport(p, r.message)
			}
		}
	}
}

func (l *loop) notify(e Event) {
	if l.ctx.Err() == nil {
		l.cfg.Notify(e)
	}
}

// handle processes one message from the inbox.
func (l *loop) handle(message any) {
	switch w := message.(type) {
	case memberJoined:
		l.handleMemberJoined(w.member)
	case memberUpdated:
		if p := l.peers[w.name]; p != nil && p.successor != nil {
			l.handleMemberJoined(w.member)
		} else if p != nil {
			l.updatePeer(p, w.member)
		}
	case memberDeclaredDead:
		if p := l.peers[w.name]; p != nil {
			p.successor = nil
			p.deadSince.setToNow()
			l.applyAction(p, p.DeclaredDead(), 0)
		}
	case probeResult:
		if p := w.peer; l.peers[p.name] == p {
			l.applyAction(p, p.ProbeFinished(w.isResponsive), l.cfg.scaleTimeout(l.cfg.Timings.Probe))
			l.setSuspected(p, false)
		}
	case probeOverdue:
		l.setSuspected(w.peer, true)
	case echoReceived:
		if p := l.peers[w.name]; p != nil {
			p.heardAt.setToNow()
		}
	case witnessConfirmed:
		if p := l.peers[w.name]; p != nil {
			l.handleWitnessConfirmed(p)
		}
	case dialFailed:
		l.handleDialFailed(w)
	case AddressChanged:
		// Connections from this node's old address no longer work, so all of them are reopened.
		for _, p := range l.peers {
			l.closeConnection(p.addr)
			l.follow(p)
		}
		l.notify(w)
	case nameConflict:
		l.name.handleConflict(w.member)
	case nameRoundDue:
		l.name.runRound()
	case ownAddressDoubted:
		l.name.askOwnAddress()
	case nameAnswer:
		l.name.handleAnswer(w)
	case resync:
		if p := l.peers[w.name]; p != nil && !p.awaitsSnapshot() {
			p.epoch = ""
			l.follow(p)
		}
	}
}

// handleMemberJoined handles a node that memberlist has found, or has declared alive again.
func (l *loop) handleMemberJoined(joined member) {
	if old := l.peers[joined.name]; old != nil {
		if old.deferSuccessor(joined) {
			return
		}
		if old.DeclaredAlive() {
			l.updatePeer(old, joined)
			return
		}
		l.removePeer(old)
	}
	p := &peer{member: joined, gossipedEpoch: joined.meta.Epoch}
	l.peers[p.name] = p
	l.remember(p.name, p.addr)
	l.reportJoined(p)
	l.follow(p)
}

// applyAction performs the action for a peer that memberlist has declared dead. A probe starts after pause.
func (l *loop) applyAction(p *peer, v ContactAction, pause time.Duration) {
	switch v {
	case ProbePeer:
		go l.probePeer(p, p.member, pause)
	case RemovePeer:
		l.removePeer(p)
	}
}

// removePeer stops following a peer, reports it as Left if it is still joined, and deletes its state.
func (l *loop) removePeer(p *peer) {
	l.unfollow(p, errNotMember)
	l.reportLeft(p, Unresponsive)
	delete(l.peers, p.name)
	l.closeConnection(p.addr)
	l.adoptSuccessor(p)
}

// updatePeer applies the address and metadata that a peer advertises in gossip. The stream is more reliable
// than gossip about the peer's epoch. So a different epoch, or a log position that the stream should have
// reached long ago, only causes the stream to be reopened. handleStreamDown covers streams that cannot be
// opened.
func (l *loop) updatePeer(p *peer, latest member) {
	before := p.member
	p.addr = latest.addr
	p.initialAddr = latest.initialAddr
	p.meta = latest.meta
	p.meta.Epoch = before.meta.Epoch
	p.gossipedEpoch = latest.meta.Epoch
	l.remember(p.name, p.addr)
	if p.IsJoined && !isSameExceptSeq(p.member, before) {
		l.notify(Updated{Name: p.name, Addr: p.addr, Meta: p.meta})
	}
	// Gossip updates are at least a second apart, so a stream that is behind and has not advanced since the
	// previous update is stuck.
	isStuck := p.isStreamUp && p.seq < before.meta.Seq && p.seq == p.seqAtLastUpdate
	p.seqAtLastUpdate = p.seq
	if isStuck {
		l.log.Debug("event stream is stuck", "peer", p.name, "seq", p.seq, "advertised", before.meta.Seq)
	}
	if latest.addr != before.addr {
		l.closeConnection(before.addr)
	}
	if p.meta.isOlder() != before.meta.isOlder() {
		l.reviewAccess(p)
	}
	if isStuck || !p.IsJoined || latest.meta.Epoch != before.meta.Epoch || latest.addr != before.addr {
		l.follow(p)
	}
}

// isSameExceptSeq reports whether two members differ at most in their log position, which needs no Updated
// event.
func isSameExceptSeq(a, b member) bool {
	a.meta.Seq = b.meta.Seq
	return a == b
}

// handleFollowerReport processes a message from the current follower of a peer.
func (l *loop) handleFollowerReport(p *peer, message any) {
	switch w := message.(type) {
	case streamData:
		p.epoch = w.epoch
		p.seq = w.line.Seq
		l.noteData(p)
		if w.line.Snapshot {
			l.notify(StreamSnapshot{Name: p.name, Epoch: w.epoch, Seq: w.line.Seq, Data: w.line.Data})
		} else {
			l.notify(StreamEntry{Name: p.name, Epoch: w.epoch, Seq: w.line.Seq, Data: w.line.Data})
		}
		return
	case streamUp:
		if known := p.meta.Epoch; known != "" && known != w.epoch {
			l.reportLeft(p, Restarted)
			if p.meta.isOlder() && p.gossipedEpoch != w.epoch {
				p.meta.Version = "" // The new run may be of another release, and its version has not arrived yet.
			}
		}
		p.meta.Epoch = w.epoch
		if !p.IsJoined {
			l.reportJoined(p)
		}
		p.isStreamUp = true
		p.lastStreamError = ""
		l.notify(StreamUp{Name: p.name, Epoch: w.epoch})
		l.reviewOtherRuns(p)
		l.adoptSuccessor(p) // The stream may have led to the successor, whose host can have both addresses.
	case streamDown:
		if refusal, ok := errors.AsType[nameRefusal](w.err); ok {
			l.name.handleRefusal(refusal.verdict)
		}
		l.handleStreamDown(p, w.err)
	case peerLeft:
		l.reportLeft(p, w.reason)
		if p.isDeclaredDead {
			l.removePeer(p)
		}
	}
	l.publishMembers()
}

// reviewOtherRuns makes the other runs of a peer's name request this node's log again, because they may have done so
// before this node followed the peer.
func (l *loop) reviewOtherRuns(p *peer) {
	l.publishMembers()
	l.endStreams(ErrNameInUse, func(from readerID) bool {
		return from.name == p.name && from.epoch != "" && from.epoch != p.meta.Epoch
	})
}

// reportJoined sends the Joined event for a peer. A snapshot follows, because no follower has a position in the
// peer's log yet.
func (l *loop) reportJoined(p *peer) {
	p.IsJoined = true
	l.log.Info("node joined", "node", p.name, "address", p.addr, "epoch", p.meta.Epoch)
	l.notify(Joined{Name: p.name, Addr: p.addr, Meta: p.meta})
	if p.meta.isOlder() {
		l.reviewAccess(p)
	}
}

// reportLeft resets the position in a peer's log, and sends the Left event if the peer is still joined.
func (l *loop) reportLeft(p *peer, reason LeaveReason) {
	p.epoch = ""
	p.seq = 0
	if p.IsJoined {
		p.IsJoined = false
		p.isSuspected = false
		l.log.Info("node left", "node", p.name, "reason", reason.String())
		l.notify(Left{Name: p.name, Reason: reason})
	}
}

// handleStreamDown handles a failure of the event stream from a peer. If the stream was open, it sends
// StreamDown. Otherwise it logs and reports why the stream cannot be opened.
//
// In the second case, gossip may show that the peer has a later epoch, which means that the peer has restarted.
// The restart is then reported at once, without waiting for a stream to open.
func (l *loop) handleStreamDown(p *peer, err error) {
	if p.isStreamUp {
		p.isStreamUp = false
		l.notify(StreamDown{Name: p.name, Err: err})
		return
	}
	if p.IsJoined && p.gossipedEpoch != "" && isLaterEpoch(p.gossipedEpoch, p.meta.Epoch) {
		l.reportLeft(p, Restarted)
		p.meta.Epoch = p.gossipedEpoch
		p.lastStreamError = ""
		l.reportJoined(p)
	}
	text := err.Error()
	followsUs := l.isFollowedBy(p.name)
	if text == p.lastStreamError && followsUs == p.followsUs {
		return
	}
	if text != p.lastStreamError {
		l.log.Info("event stream cannot be opened", "node", p.name, "error", text)
	}
	p.lastStreamError = text
	p.followsUs = followsUs
	if p.IsJoined {
		l.notify(StreamFailed{Name: p.name, Err: err, FollowsUs: followsUs})
	}
}

// follow replaces the peer's follower with a new follower that continues at the same log position.
func (l *loop) follow(p *peer) {
	l.unfollow(p, errReopened)
	ctx, stop := context.WithCancel(l.ctx)
	f := newFollower(l.cfg, p.name, p.addr, p.epoch, p.seq+1, l.streams)
	f.stop, p.follower = stop, f
	f.heardAt = &p.heardAt
	if l.cfg.NodeTimeout > 0 {
		f.monitor = newHeartbeatMonitor(l.cfg.NodeTimeout, func() { l.askWitnesses(f.name) })
	}
	// The goroutine must not access p, which belongs to the event loop.
	l.wg.Go(func() { f.run(ctx) })
}

func (l *loop) unfollow(p *peer, reason error) {
	if p.follower == nil {
		return
	}
	p.follower.stop()
	p.follower = nil
	if p.isStreamUp {
		l.handleStreamDown(p, reason)
	}
}

// publishMembers stores a sorted copy of the peer list for other goroutines to read.
func (l *loop) publishMembers() {
	list := make([]Member, 0, len(l.peers))
	for _, p := range l.peers {
		list = append(list, Member{
			Name:     p.name,
			Addr:     p.addr,
			Meta:     p.meta,
			Joined:   p.IsJoined,
			StreamUp: p.isStreamUp,

			formerAddr: p.formerAddr(),
		})
	}
	sort.Slice(list, func(i, j int) bool { return list[i].Name < list[j].Name })
	l.view.Store(&list)
}
