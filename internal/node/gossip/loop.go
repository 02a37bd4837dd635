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
	// streamBuffer is how many reports of all streams may wait for the loop.
	streamBuffer = 256
)

// Member is a peer that memberlist has.
type Member struct {
	Name, Addr string
	Meta       Meta
	Joined     bool // whether it is there; see the package documentation
	StreamUp   bool // whether its log is being followed
}

var (
	errNotMember = errors.New("the node is not a member any more")
	errReopened  = errors.New("the stream is opened anew")
)

// loop owns what is known of the peers. It merges what memberlist and the streams report into one sequence of events.
type loop struct {
	cfg      *Config
	log      *slog.Logger
	inbox    *inbox
	streams  chan report
	remember func(name, addr string)
	lost     func(addr string)
	hurry    func()                                        // has memberlist tell the others what it has told here
	ask      func()                                        // exchanges states with some of the others
	reads    func(name string) bool                        // whether a peer follows the log of this node
	doubt    func(p *peer, at member, pause time.Duration) // finds out whether a peer answers
	name     nameClaim

	askWitnesses func(peer string) // asks other nodes to ping a silent peer

	warned onceSet
	peers  map[string]*peer
	view   atomic.Pointer[[]Member]

	ctx context.Context
	wg  sync.WaitGroup // followers
}

// peer is a member, in memberlist's view.
type peer struct {
	member
	Contact
	up       bool // StreamUp was told, and no StreamDown since
	follower *follower
	spoke    atomic.Pointer[time.Time] // when its stream last brought data

	rumour    string // the run that gossip told of last
	epoch     string // position in its log: the run, "" for none,
	seq       uint64 // and the number of the last entry that was told
	mark      uint64 // seq at the last update
	complaint string // the last reason logged why the stream cannot be opened
	reads     bool   // what was told with it
}

func newLoop(ctx context.Context, cfg *Config, remember func(name, addr string)) *loop {
	l := &loop{cfg: cfg, log: cfg.Logger, inbox: newInbox(), streams: make(chan report, streamBuffer),
		remember: remember, peers: map[string]*peer{}, ctx: ctx}
	l.publish()
	return l
}

func (l *loop) run() {
	defer l.wg.Wait()
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-l.inbox.signal:
			for _, what := range l.inbox.take() {
				l.handle(what)
			}
			l.hurry()
		case r := <-l.streams:
			if p := l.peers[r.from.name]; p != nil && p.follower == r.from {
				l.stream(p, r.what)
			}
		}
	}
}

func (l *loop) notify(e Event) {
	if l.ctx.Err() == nil {
		l.cfg.Notify(e)
	}
}

// handle takes in what memberlist or the owner says.
func (l *loop) handle(what any) {
	defer l.publish()
	switch w := what.(type) {
	case memberJoined:
		if old := l.peers[w.name]; old != nil && old.Revived() {
			l.update(old, w.member)
			return
		} else if old != nil {
			l.drop(old)
		}
		p := &peer{member: w.member}
		l.peers[w.name] = p
		l.remember(w.name, w.addr)
		l.join(p)
		l.follow(p)
	case memberUpdated:
		if p := l.peers[w.name]; p != nil {
			l.update(p, w.member)
		}
	case memberLeft:
		if p := l.peers[w.name]; p != nil {
			l.judge(p, p.Died(), 0)
		}
	case answered:
		if p := w.peer; l.peers[p.name] == p {
			l.judge(p, p.Answered(w.answers), l.cfg.patience(l.cfg.Timings.Probe))
		}
	case witnessed:
		if p := l.peers[w.name]; p != nil && p.follower != nil && p.follower.monitor != nil {
			p.follower.monitor.recordSignOfLife()
		}
	case Moved: // connections from the old address bring nothing any more
		for _, p := range l.peers {
			l.lost(p.addr)
			l.follow(p)
		}
		l.notify(w)
	case namesake:
		l.namesake(w.member)
	case checkName:
		l.checkName()
	case resync:
		if p := l.peers[w.name]; p != nil && !(p.up && p.epoch == "") { // else a snapshot is on its way
			p.epoch = ""
			l.follow(p)
		}
	}
}

// judge carries out what follows for a peer that gossip has given up. It is asked after the pause.
func (l *loop) judge(p *peer, v Verdict, pause time.Duration) {
	switch v {
	case Ask:
		go l.doubt(p, p.member, pause)
	case Lose:
		l.drop(p)
	}
}

// drop ends what was known of a peer that is not a member any more.
func (l *loop) drop(p *peer) {
	l.unfollow(p, errNotMember)
	l.leave(p, Lost)
	delete(l.peers, p.name)
	l.lost(p.addr)
}

// update takes over what a member says about itself in gossip. Which run of the node it is, its stream tells better: a rumour of
// another one, or of entries that the stream should have brought long ago, only has the stream opened again; see down for one that cannot be.
func (l *loop) update(p *peer, now member) {
	before := p.member
	p.addr, p.meta = now.addr, now.meta
	p.meta.Epoch, p.rumour = before.meta.Epoch, now.meta.Epoch
	l.remember(p.name, p.addr)
	if p.There && !sameFacts(p.member, before) {
		l.notify(Updated{p.name, p.addr, p.meta})
	}
	stuck := p.up && p.seq < before.meta.Seq && p.seq == p.mark // and updates are a second apart
	p.mark = p.seq
	if stuck {
		l.log.Debug("event stream is stuck", "peer", p.name, "seq", p.seq, "advertised", before.meta.Seq)
	}
	if now.addr != before.addr {
		l.lost(before.addr)
	}
	if stuck || !p.There || now.meta.Epoch != before.meta.Epoch || now.addr != before.addr {
		l.follow(p)
	}
}

// sameFacts reports whether there is nothing to tell the owner; log positions are the loop's own business.
func sameFacts(a, b member) bool {
	a.meta.Seq = b.meta.Seq
	return a == b
}

// stream takes in what the current follower of the peer says.
func (l *loop) stream(p *peer, what any) {
	switch w := what.(type) {
	case streamData:
		p.epoch, p.seq = w.epoch, w.line.Seq
		p.spoke.Store(new(time.Now()))
		if w.line.Snapshot {
			l.notify(StreamSnapshot{p.name, w.epoch, w.line.Seq, w.line.Data})
		} else {
			l.notify(StreamEntry{p.name, w.epoch, w.line.Seq, w.line.Data})
		}
		return
	case streamUp:
		if known := p.meta.Epoch; known != "" && known != w.epoch {
			l.leave(p, Restarted)
		}
		p.meta.Epoch = w.epoch
		if !p.There {
			l.join(p)
		}
		p.up, p.complaint = true, ""
		l.notify(StreamUp{p.name, w.epoch})
	case streamWithoutHeartbeats:
		if l.warned.first(p.name, p.meta.Epoch) {
			l.log.Warn("node_timeout cannot shorten the wait for this node, because its release sends no heartbeats. "+
				"Upgrade the node", "node", p.name)
		}
	case streamDown:
		l.down(p, w.err)
	case streamGone:
		l.leave(p, w.reason)
		if p.dead {
			l.drop(p)
		}
	}
	l.publish()
}

// join tells that the peer is there. What follows begins with a snapshot: no follower has a position in its log.
func (l *loop) join(p *peer) {
	p.There = true
	l.log.Info("node joined", "node", p.name, "address", p.addr, "epoch", p.meta.Epoch)
	l.notify(Joined{p.name, p.addr, p.meta})
}

// leave tells that the peer is gone, if that is news.
func (l *loop) leave(p *peer, reason Reason) {
	p.epoch, p.seq = "", 0
	if p.There {
		p.There = false
		l.log.Info("node left", "node", p.name, "reason", reason.String())
		l.notify(Left{p.name, reason})
	}
}

// down tells that the stream is closed, or logs why it cannot be opened. A peer of which gossip tells a later run has ended, though that run
// cannot be heard.
func (l *loop) down(p *peer, err error) {
	if p.up {
		p.up = false
		l.notify(StreamDown{p.name, err})
		return
	}
	if p.There && p.rumour != "" && beganAfter(p.rumour, p.meta.Epoch) {
		l.leave(p, Restarted)
		p.meta.Epoch, p.complaint = p.rumour, ""
		l.join(p)
	}
	text, reads := err.Error(), l.reads(p.name)
	if text == p.complaint && reads == p.reads {
		return
	}
	if text != p.complaint {
		l.log.Info("event stream cannot be opened", "node", p.name, "error", text)
	}
	p.complaint, p.reads = text, reads
	if p.There {
		l.notify(StreamFailed{p.name, err, reads})
	}
}

// follow has the log of the peer followed by a new follower, from where the previous one got to.
func (l *loop) follow(p *peer) {
	l.unfollow(p, errReopened)
	ctx, stop := context.WithCancel(l.ctx)
	f := newFollower(l.cfg, p.name, p.addr, p.epoch, p.seq+1, l.streams)
	f.stop, p.follower = stop, f
	if l.cfg.NodeTimeout > 0 {
		f.monitor = newHeartbeatMonitor(l.cfg.NodeTimeout, func() { l.askWitnesses(f.name) })
	}
	l.wg.Go(func() { f.run(ctx) }) // p is the loop's
}

func (l *loop) unfollow(p *peer, why error) {
	if p.follower == nil {
		return
	}
	p.follower.stop()
	p.follower = nil
	if p.up {
		l.down(p, why)
	}
}

// publish makes what is known readable for all.
func (l *loop) publish() {
	list := make([]Member, 0, len(l.peers))
	for _, p := range l.peers {
		list = append(list, Member{p.name, p.addr, p.meta, p.There, p.up})
	}
	sort.Slice(list, func(i, j int) bool { return list[i].Name < list[j].Name })
	l.view.Store(&list)
}
