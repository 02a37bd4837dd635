// Package clustertest runs whole Supvisors clusters in one goroutine: real Cores, and a simulated world of gossip, ordered streams,
// orders, children and a clock that is a number. A seed decides every delay and every fault; the same seed gives the same
// transcript. After each step the world checks what must always hold, and [World.CheckSettled] what must hold once it is quiet.
package clustertest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// Program is a simulated program, configured on all nodes unless On names some.
type Program struct {
	Group, Name string
	Of          string        // name of the program when it is one of several processes, Name otherwise
	Index       int           // its place among them
	On          []string      // nicks
	StartSecs   int           // seconds
	Exits       time.Duration // ends by itself after that long; 0 never
	ExitCode    int
	FailStart   bool          // dies before startsecs, at every start
	StopTakes   time.Duration // time to end after the stop signal

	Ready        time.Duration // how long after its spawn it is ready, in place of StartSecs; 0 for no ready_check
	ReadyTimeout time.Duration
	Needs        []string // namespecs of the processes that must be RUNNING before each spawn

	Every time.Duration // runs by itself on all nodes, each time so much has passed; 0 never
}

// Config describes a world.
type Config struct {
	Seed     uint64
	Nodes    []string // nicks, in the order of supvisors_list; "n1'" is another host with the name of n1
	Programs []Program
	// Core holds the options common to all nodes; identity, epoch, term and processes are filled in.
	Core cluster.Config
	// Own holds the options of the nodes that do not have the common ones.
	Own map[string]*cluster.Config
	// Machines names the machine of the nodes that share one.
	Machines map[string]string
	// Stereotypes are those of each node.
	Stereotypes map[string][]string
	// MaxDelay is the longest that a message takes, 0 for 20 ms.
	MaxDelay time.Duration
	// OrderTime is how long a node takes at most for each order, one after the other; 0 for no time.
	OrderTime time.Duration
}

// Line is something that happened: a change of the world, a log line or an answer of a node.
type Line struct {
	At   time.Duration
	Node string // nick, "" for the world
	Text string
}

// World is a simulated cluster.
type World struct {
	cfg     Config
	rnd     *rand.Rand
	rumours *rand.Rand // apart from rnd, so that other moments do not depend on them
	now     time.Duration
	events  eventHeap
	order   uint64
	latest  time.Duration // when something happened that is no tick
	nodes   []*Node
	cut     map[[2]int]bool // links that carry nothing, by direction
	wiring  wiring
	asked   map[uint64]*asked
	nextAsk uint64
	lines   []Line
	// Violation is the first broken invariant, with its time; "" while all is well.
	Violation string
	revoked   []cluster.Identity
	// Steps counts the steps of all cores.
	Steps    int
	quiet    bool // no transcript
	alone    bool // no client interferes
	calm     bool // nothing keeps nodes from hearing of each other: see checkPatience
	once     bool // no program is to be started where it runs already elsewhere
	upgrades int  // as Sim.Upgrades
	// faulty lets streams lose and repeat messages, and nodes forget orders, now and then.
	faulty    bool
	severed   *Node          // that no other node hears any more; nil for none
	quietTime time.Duration  // for the cluster to come to rest
	resting   bool           // no program runs by itself
	lost      *child         // its changes are not passed on
	garbled   *child         // nor told to the other nodes
	over      map[start]bool // see child
	heals     int            // how often a comparison has found something
	// wanted holds the processes that the users want to run. It is nil unless the story keeps track of that.
	wanted map[string]bool
	// blow is how long after the next order to repair a loss the node that gets it goes as well; 0 for no such thing.
	blow time.Duration
	// onSpawn is called before each spawn of a child, unless it is nil. It may replace the child's program.
	onSpawn func(*Node, *child)
}

type asked struct {
	node    *Node
	run     int // the run of the node that was asked
	replies int
	// cancelled requests need no answer.
	cancelled bool
	// onReply receives the reply, unless it is nil.
	onReply func(cluster.Reply)
}

// Node is one simulated host with its daemon.
type Node struct {
	w           *World
	label       string // in transcripts
	twin        *Node  // the other host with its name, nil for none
	second      bool   // gossip has the other one
	rank        int
	id          cluster.Identity
	core        *cluster.Core // nil when it is down
	cfg         cluster.Config
	run         int
	epoch       string
	term        uint64           // on disk
	savedFrozen []cluster.Frozen // on disk
	terms       int              // how many were written there
	termsFrom   time.Duration    // since this moment
	drift       float64          // how much too fast its clock goes, a share of the time
	ahead       time.Duration    // how much its time of day is ahead
	frozen      bool
	ends        bool     // it starts nothing any more
	returns     bool     // when it has ended
	held        []func() // what arrived while it was frozen
	procs       []*child
	looks       bool                       // its processes that wait for others are about to look again
	looked      []*cluster.ApplicationView // what they saw
	locks       []string                   // applications that hold their update lock here
	standing    cluster.Standing
	lists       []string // its supvisors_list, nil for all
	tick        int
	modes       cluster.Modes // as last shared
	ordered     map[place]int // loads of the starts that were ordered at this moment
	orderedAt   time.Duration
	started     map[place]bool // starts that were ordered since the last election
	ending      map[place]int  // what was up when the cluster began to end, with its pid
	streams     []int          // number of the stream to each peer, by rank; 0 for none
	sees        []bool         // what gossip has told of each peer
	contacts    []contact      // how it has come to that
	place       whereabouts
	queues      []time.Duration // when the last message to each peer arrives
	lanes       []time.Duration // and the last order
	waiting     map[place]int   // orders that have not arrived yet
	timerAt     time.Duration
}

// child is a simulated process of a node.
type child struct {
	prog     *Program
	info     cluster.ProcessInfo
	gone     bool          // it is not configured at this moment
	gen      int           // a new start or stop makes older timers void
	starter  *Node         // the node that has ordered its last start, nil for one behind the cluster's back
	launched time.Duration // when that was
	// over says that no start sequence waits for its last start any more: it was up, or has waited for something that would not get there by itself.
	over bool

	tries int           // starts in a row that were not ready in time
	due   time.Duration // when it must be ready
	left  time.Duration // when it was RUNNING last, if it is not
}

// New returns a world in which every node is down.
func New(cfg Config) *World {
	if cfg.MaxDelay == 0 {
		cfg.MaxDelay = 20 * time.Millisecond
	}
	w := &World{
		cfg:     cfg,
		rnd:     rand.New(rand.NewPCG(cfg.Seed, 1)),
		rumours: rand.New(rand.NewPCG(cfg.Seed, 6)),
		cut:     map[[2]int]bool{},
		asked:   map[uint64]*asked{},
		over:    map[start]bool{},
	}
	for i, label := range cfg.Nodes {
		n := &Node{w: w, rank: i, label: label, queues: make([]time.Duration, len(cfg.Nodes))}
		nick, clone := strings.CutSuffix(label, "'")
		if clone {
			n.twin = w.Node(nick)
			n.twin.twin = n
		}
		n.id = cluster.Identity{
			Identifier:  fmt.Sprintf("%s.test:60000", nick),
			Nick:        nick,
			Host:        nick + ".test",
			Port:        60000,
			Machine:     cmp.Or(cfg.Machines[nick], fmt.Sprintf("machine-%d", i)),
			Stereotypes: cfg.Stereotypes[nick],
		}
		n.place.at = netip.AddrFrom4([4]byte{10, 0, byte(i), 1})
		n.place.told = n.place.at
		w.nodes = append(w.nodes, n)
	}
	return w
}

// Quiet switches the transcript off, for speed.
func (w *World) Quiet() { w.quiet = true }

// Lines returns what happened since the last call.
func (w *World) Lines() []Line {
	lines := w.lines
	w.lines = nil
	return lines
}

// Transcript returns all that happened so far as text.
func (w *World) Transcript() string {
	var b strings.Builder
	for _, l := range w.lines {
		fmt.Fprintf(&b, "%7.2f %s: %s\n", l.At.Seconds(), l.Node, l.Text)
	}
	return b.String()
}

// Node returns a node as the configuration calls it.
func (w *World) Node(nick string) *Node {
	for _, n := range w.nodes {
		if n.label == nick {
			return n
		}
	}
	panic("clustertest: no node " + nick)
}

// find returns the node of that identifier, as gossip knows it.
func (w *World) find(identifier string) *Node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool { return n.id.Identifier == identifier && !n.second })]
}

func (w *World) delay() time.Duration { return time.Duration(1 + w.rnd.Int64N(int64(w.cfg.MaxDelay))) }

// happens draws whether a fault of that probability, one in n, happens now.
func (w *World) happens(n int) bool { return w.faulty && w.rnd.IntN(n) == 0 }

func (w *World) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rnd.Int64N(int64(b-a)))
}

func (w *World) tell(n *Node, format string, args ...any) {
	if w.quiet {
		return
	}
	l := Line{At: w.now, Text: fmt.Sprintf(format, args...)}
	if n != nil {
		l.Node = n.label
	}
	w.lines = append(w.lines, l)
}

func (w *World) violate(format string, args ...any) {
	if w.Violation == "" {
		w.Violation = fmt.Sprintf("at %.2f s: ", w.now.Seconds()) + fmt.Sprintf(format, args...)
		w.tell(nil, "VIOLATION %s", w.Violation)
	}
}

// began is when the world began, by a clock that is right.
var began = time.Unix(1_700_000_000, 0)

// clock is the monotonic time that a node reads. It may go too fast or too slow.
func (n *Node) clock() time.Time { return began.Add(n.elapsed()) }

func (n *Node) elapsed() time.Duration { return n.w.now + time.Duration(float64(n.w.now)*n.drift) }

func (n *Node) mono() float64 { return n.elapsed().Seconds() }

// wall is what the node takes for the time of day, seconds since the Epoch.
func (n *Node) wall() float64 { return float64(began.Unix()) + n.mono() + n.ahead.Seconds() }

// until is how long it takes until the clock of a node shows a time that is to come.
func (n *Node) until(at time.Time) time.Duration {
	// a nanosecond more than it takes, and one at least, or what rounding brings too early would never come
	return max(time.Duration(float64(at.Sub(began))/(1+n.drift))+1-n.w.now, 1)
}

// Jump sets the clock of a node forward or back, as an administrator does.
func (n *Node) Jump(d time.Duration) {
	n.w.tell(n, "has its clock set by %s", d)
	n.ahead += d
}

// connected tells whether messages go from one node to another.
func (w *World) connected(from, to *Node) bool {
	return from.member() && to.member() && !w.cut[[2]int{from.rank, to.rank}]
}

// member tells whether the node is up and takes part in the gossip.
func (n *Node) member() bool { return n.core != nil && n.standing < cluster.Withdrawn }

// linked tells whether two nodes reach each other both ways.
func (w *World) linked(a, b *Node) bool { return w.connected(a, b) && w.connected(b, a) }

// Start boots a node.
func (n *Node) Start() {
	if n.core != nil {
		return
	}
	w := n.w
	n.run++
	n.frozen = false
	n.ends = false
	n.held = nil
	n.tick = 0
	n.timerAt = 0
	n.looks = false
	n.streams = make([]int, len(w.nodes))
	n.sees = make([]bool, len(w.nodes))
	n.lanes = make([]time.Duration, len(w.nodes))
	n.waiting = map[place]int{}
	n.epoch = fmt.Sprintf("%012d %s", w.now.Microseconds(), n.label)
	n.contacts = make([]contact, len(w.nodes))
	n.place.told = n.place.at
	n.claim()
	cfg := w.cfg.Core
	if own := w.cfg.Own[n.id.Nick]; own != nil {
		cfg = *own
	}
	cfg.Self = n.id.Identifier
	cfg.Epoch = n.epoch
	cfg.Term = n.term
	cfg.Frozen = n.savedFrozen
	cfg.Instances = nil
	n.lists = w.wiring.lists[n.rank]
	for _, m := range w.nodes {
		switch {
		case !n.knows(m) || strings.HasSuffix(m.label, "'"):
		case m == n || m == n.twin:
			cfg.Instances = append(cfg.Instances, n.id)
		case !cfg.Discovery:
			cfg.Instances = append(cfg.Instances, m.declared())
		}
	}
	n.procs = nil
	n.locks = nil
	n.standing = cluster.Serving
	cfg.Processes = nil
	for i := range w.cfg.Programs {
		if p := &w.cfg.Programs[i]; p.on(n.id.Nick) {
			ch := &child{prog: p, info: n.unstarted(p)}
			n.procs = append(n.procs, ch)
			cfg.Processes = append(cfg.Processes, ch.info)
		}
	}
	n.core = cluster.New(n.clock(), cfg)
	n.cfg = cfg
	n.modes = cluster.Modes{Term: n.term}
	n.started = map[place]bool{}
	w.tell(n, "starts")
	n.schedule()
	if w.revoked != nil {
		n.hearRevoked()
	}
	run := n.run
	w.after(w.between(0, 200*time.Millisecond), func() { n.beat(run) })
	w.gossip()
}

// unstarted is what a node tells of a process that never ran.
func (n *Node) unstarted(p *Program) cluster.ProcessInfo {
	return cluster.ProcessInfo{
		Group:        p.Group,
		Name:         p.Name,
		Program:      cmp.Or(p.Of, p.Name),
		Index:        p.Index,
		StartSecs:    p.StartSecs,
		StartTime:    p.ReadyTimeout.Seconds(),
		StopWaitSecs: 10,
		Expected:     true,
		Job:          p.Every > 0,
		Now:          n.wall(),
		NowMono:      n.mono(),
		Origin:       cluster.OriginNode,
	}
}

// declared is what the others know of a node before they meet it.
func (n *Node) declared() cluster.Identity {
	id := n.id
	id.Machine = ""
	id.Stereotypes = nil
	return id
}

func (p *Program) on(nick string) bool { return p.On == nil || slices.Contains(p.On, nick) }

// Kill takes a node down with its children, as a power cut does.
func (n *Node) Kill() {
	if n.core == nil {
		return
	}
	n.w.tell(n, "is killed")
	n.core = nil
	n.breakStreams()
	n.w.gossip()
}

// Take changes the standing of a node in the cluster. A node that leaves receives no more messages.
func (n *Node) Take(s cluster.Standing) {
	if n.core == nil || n.frozen || n.standing == s {
		return
	}
	n.w.tell(n, "is to be %s", s)
	n.step(cluster.LocalStanding{Standing: s})
	if n.core == nil { // that was the end of the cluster
		return
	}
	if before := n.standing; before >= cluster.Withdrawn {
		n.claim()
	}
	n.standing = s
	if s >= cluster.Withdrawn {
		n.modes = n.core.View().Self.Modes // nobody is told
		n.closeStreams()
		clear(n.streams)
		clear(n.sees)
		clear(n.contacts)
	}
	n.w.gossip()
}

// LoseDisk has a node that is down forget what it kept.
func (n *Node) LoseDisk() {
	if n.core == nil && n.term > 0 {
		n.w.tell(n, "loses its disk")
		n.term = 0
		n.savedFrozen = nil
	}
}

// Freeze stops a node as SIGSTOP does: its children live, what arrives waits.
func (n *Node) Freeze() {
	n.w.tell(n, "freezes")
	n.frozen = true
	n.w.gossip()
}

// Thaw lets a frozen node go on.
func (n *Node) Thaw() {
	if !n.frozen || n.core == nil {
		return
	}
	n.w.tell(n, "thaws")
	n.frozen = false
	held := n.held
	n.held = nil
	for _, f := range held {
		f()
	}
	n.w.gossip()
}

// Partition cuts the cluster into the groups given, by nick; nodes that are not named stay with the first group.
func (w *World) Partition(groups ...[]string) {
	side := map[int]int{}
	for i, g := range groups {
		for _, nick := range g {
			side[w.Node(nick).rank] = i
		}
	}
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			w.cut[[2]int{a.rank, b.rank}] = side[a.rank] != side[b.rank]
		}
	}
	w.tell(nil, "partition %v", groups)
	w.gossip()
}

// Cut lets nothing through from one node to another; what goes the other way does.
func (w *World) Cut(from, to *Node) {
	if from != to {
		w.cut[[2]int{from.rank, to.rank}] = true
		w.tell(nil, "cut from %s to %s", from.id.Nick, to.id.Nick)
		w.gossip()
	}
}

// Heal joins all links again.
func (w *World) Heal() {
	clear(w.cut)
	w.tell(nil, "heal")
	w.gossip()
}

// beat is the 5 s tick of a node.
func (n *Node) beat(run int) {
	if n.core == nil || n.run != run {
		return
	}
	if !n.frozen {
		n.step(cluster.LocalTick{Tick: cluster.Tick{Counter: n.tick, Wall: n.wall(), Mono: n.mono()}})
		n.tick++
		n.compare()
	}
	n.w.regularly(5*time.Second, func() { n.beat(run) })
}

// step gives one event to the core and carries its effects out.
func (n *Node) step(ev cluster.Event) {
	n.prepare(ev)
	if n.core == nil || n.w.Violation != "" {
		return
	}
	n.w.Steps++
	if n.w.upgrades > 0 && n.w.Steps%n.w.upgrades == 0 && !n.core.Gathers() {
		n.upgrade()
	}
	for _, e := range n.core.Step(n.clock(), ev) {
		n.carryOut(e)
		if n.core == nil {
			return
		}
	}
	n.checkStep()
	if _, removed := ev.(cluster.LocalRemoved); removed || n.w.Steps%1024 == 0 {
		n.checkReferences()
	}
	if d, ok := ev.(cluster.PeerDelta); !ok || d.Delta.Tick == nil {
		n.lookSoon()
	}
	n.arm()
}

// prepare has the core conclude from what it has gathered, if the next event asks for that.
func (n *Node) prepare(next cluster.Event) {
	if n.core != nil && n.core.NeedsTimer(next) {
		n.step(cluster.Timer{})
	}
}

// arm schedules the next Timer event.
func (n *Node) arm() {
	at, ok := n.core.Deadline()
	if !ok {
		return
	}
	due := n.w.now + n.until(at)
	if n.timerAt > n.w.now && n.timerAt <= due {
		return
	}
	n.timerAt = due
	run := n.run
	n.w.after(due-n.w.now, func() {
		if n.core != nil && n.run == run && !n.frozen && n.timerAt == due {
			n.timerAt = 0
			n.step(cluster.Timer{})
		}
	})
}

func (n *Node) find(ns process.Namespec) *child {
	for _, ch := range n.procs {
		if ch.info.Group == ns.Group && ch.info.Name == ns.Process {
			return ch
		}
	}
	return nil
}
