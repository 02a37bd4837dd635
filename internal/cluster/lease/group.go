package lease

import (
	"encoding/json"
	"io"
	"log"
	"maps"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// keptEntries is how many applied entries stay in the log. A node that is further behind gets the ledger.
const keptEntries = 64

// group is the raft group that a node is in, with its copy of the ledger.
type group struct {
	*raft.MemoryStorage
	ledger
	number, id uint64 // of the group, and of this node in it
	node       *raft.RawNode
	conf       *pb.ConfState
	applied    uint64
	nicks      map[uint64]string           // of those that have sent something, which a ledger that lags behind may not name yet
	since      *time.Duration              // when this node first knew that the group had a majority; nil before
	seen       map[string]sighting         // by the name of the process
	arrived    map[requestID]time.Duration // when the recent requests first came into the log of this node
	answered   map[uint64]time.Duration    // when each raft ID last answered this node as its leader
	complete   bool                        // no member has to be added or changed
}

// sighting is a moment at which all requests up to a stamp had been made.
type sighting struct {
	stamp uint64
	at    time.Duration
}

// newGroup returns the group of its founder, or with an empty ledger that of a node which waits for the leader to send it.
func newGroup(number, id uint64, founded ledger) *group {
	g := &group{
		MemoryStorage: raft.NewMemoryStorage(),
		ledger:        founded,
		number:        number,
		id:            id,
		conf:          new(pb.ConfState),
		nicks:         map[uint64]string{},
		seen:          map[string]sighting{},
		arrived:       map[requestID]time.Duration{},
		answered:      map[uint64]time.Duration{},
	}
	if founded.Members != nil {
		for _, nick := range slices.Sorted(maps.Keys(founded.Members)) {
			g.conf.Voters = append(g.conf.Voters, founded.Members[nick].ID)
		}
		g.applied = 1
		must(g.ApplySnapshot(g.snapshot(1, nil)))
		must(g.SetHardState(&pb.HardState{Term: new(uint64(1)), Commit: new(g.applied)}))
	}
	var err error
	g.node, err = raft.NewRawNode(&raft.Config{
		ID:                        id,
		ElectionTick:              electionTicks,
		HeartbeatTick:             heartbeatTicks,
		Storage:                   g,
		Applied:                   g.applied,
		MaxSizePerMsg:             256 << 10,
		MaxUncommittedEntriesSize: 4 << 20,
		MaxInflightMsgs:           32,
		CheckQuorum:               true,
		PreVote:                   true,
		StepDownOnRemoval:         true,
		Logger:                    quiet{&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}},
	})
	must(err)
	return g
}

// quiet spares raft the formatting of lines that are discarded.
type quiet struct{ raft.Logger }

func (quiet) Infof(string, ...any) {}

// must is for calls that fail only by a fault in this package. The driver makes a new Core after a panic.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// Snapshot implements raft.Storage. It is made when a node needs it, so it has all members.
func (g *group) Snapshot() (*pb.Snapshot, error) {
	term, err := g.Term(g.applied)
	must(err)
	data, err := json.Marshal(g.ledger)
	return g.snapshot(term, data), err
}

func (g *group) snapshot(term uint64, data []byte) *pb.Snapshot {
	return &pb.Snapshot{
		Data:     data,
		Metadata: &pb.SnapshotMetadata{ConfState: proto.CloneOf(g.conf), Index: new(g.applied), Term: &term},
	}
}

func (g *group) leads() bool { return g.node.BasicStatus().RaftState == raft.StateLeader }

func (g *group) propose(q request) {
	data, _ := json.Marshal(q) // it has only texts and numbers
	_ = g.node.Propose(data)   // without a leader it is dropped
}

// handOver passes the lead to the voter that has most of the log.
func (g *group) handOver() {
	var best, match uint64
	progress := g.node.Status().Progress
	for _, id := range g.conf.Voters {
		if id != g.id && progress[id].Match > match {
			best = id
			match = progress[id].Match
		}
	}
	g.node.TransferLeader(best)
}

func (g *group) nickOf(id uint64) string {
	for nick, m := range g.Members {
		if m.ID == id {
			return nick
		}
	}
	return g.nicks[id]
}

// advance does all that raft has for this node.
func (c *Core) advance() {
	for g := c.group; g.node.HasReady(); {
		ready := g.node.Ready()
		if ready.SoftState != nil {
			c.urgent = c.urgent || ready.Lead != raft.None // requests to the former leader are lost
			if ready.Lead == raft.None || ready.Lead == g.id {
				c.stir()
			}
		}
		if !raft.IsEmptySnap(ready.Snapshot) {
			g.ledger, g.conf, g.applied = ledger{}, ready.Snapshot.Metadata.ConfState, ready.Snapshot.Metadata.GetIndex()
			must(json.Unmarshal(ready.Snapshot.Data, &g.ledger))
			must(g.ApplySnapshot(&pb.Snapshot{Metadata: ready.Snapshot.Metadata}))
			c.learnHistories(nil, slices.Collect(maps.Keys(g.Records)))
		}
		must(g.Append(ready.Entries))
		for _, e := range ready.Entries {
			c.arrive(decode(e))
		}
		var committed []request
		for _, e := range ready.CommittedEntries {
			committed = append(committed, c.applyEntry(e))
		}
		for _, m := range ready.Messages {
			if len(ready.Entries) > 0 || !g.needless(m, committed) {
				c.sendRaft(m)
			}
		}
		g.node.Advance(ready)
		for _, m := range ready.Messages {
			if m.GetType() == pb.MsgSnap { // if it is lost, the next heartbeat shows that
				g.node.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
			}
		}
		c.observe()
	}
}

// decode returns the request of an entry; an empty one for the entries of raft itself.
func decode(e *pb.Entry) (q request) {
	if e.GetType() == pb.EntryNormal && len(e.Data) > 0 {
		must(json.Unmarshal(e.Data, &q))
	}
	return q
}

// arrive notes a request that has come into the log, before the leader hears of that: a majority must know each token that is granted.
func (c *Core) arrive(q request) {
	g := c.group
	maps.DeleteFunc(g.arrived, func(_ requestID, at time.Duration) bool { return at+c.cfg.Lease < c.now.Mono })
	if _, repeated := g.arrived[q.id()]; !repeated && q.Boot != 0 {
		g.arrived[q.id()] = c.now.Mono
	}
	for _, s := range q.Steps {
		c.remember(s.Token, c.saved.Longest)
	}
}

// applyEntry applies what a majority has, and returns its request.
func (c *Core) applyEntry(e *pb.Entry) request {
	g, q := c.group, decode(e)
	g.applied = e.GetIndex()
	if e.GetType() == pb.EntryNormal {
		c.applyRequest(e.GetIndex(), &q)
		return q
	}
	clear(g.answered)
	c.stir()
	change := new(pb.ConfChangeV2)
	must(proto.Unmarshal(e.Data, change))
	g.conf = g.node.ApplyConfChange(change)
	if len(change.Context) > 0 {
		before := g.voters()
		must(json.Unmarshal(change.Context, &g.Members))
		if !slices.Equal(before, g.voters()) {
			g.nextVersion()
		}
	}
	return q
}

// observe notes when this node has learned what the ledger says.
func (c *Core) observe() {
	g := c.group
	if g.leads() {
		c.led = c.now.Mono
	}
	if g.applied <= 1 {
		return
	}
	if g.since == nil {
		g.since = new(c.now.Mono)
		c.urgent = true
	}
	token := g.Floor
	longest := max(c.cfg.Lease, g.Wait)
	for name, r := range g.Records {
		token = max(token, r.Token)
		longest = max(longest, r.Lease)
		if g.seen[name].stamp != r.Stamp {
			g.seen[name] = sighting{stamp: r.Stamp, at: c.now.Mono}
		}
	}
	c.remember(token, longest)
	c.rememberVoters()
	if first, _ := g.FirstIndex(); g.applied > first+2*keptEntries {
		must(g.Compact(g.applied - keptEntries))
	}
}
