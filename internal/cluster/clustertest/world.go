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

// Program describes a simulated program. It is configured on all nodes, unless On lists specific nodes.
type Program struct {
	Group, Name string
	// ProgramName is the name of the program if the program has several processes. It defaults to Name.
	ProgramName string
	// Index is the number of this process among the processes of its program.
	Index int
	// On lists the nicknames of the nodes that have the program. Nil means all nodes.
	On        []string
	StartSecs int
	// ExitsAfter is how long the process runs before it exits by itself. Zero means that it never exits.
	ExitsAfter time.Duration
	ExitCode   int
	// FailStart makes every start of the process fail before startsecs have passed.
	FailStart bool
	// StopDuration is how long the process takes to exit after the stop signal.
	StopDuration time.Duration

	// ReadyAfter is the time from the spawn until the ready_check passes, and replaces StartSecs. Zero means
	// that the program has no ready_check.
	ReadyAfter   time.Duration
	ReadyTimeout time.Duration
	// DependsOn lists the processes, as "group:name", that must be RUNNING before each spawn.
	DependsOn []string

	// Every, if not zero, makes the program a periodic job that runs on all nodes at this interval.
	Every time.Duration
}

// Config describes a simulated cluster.
type Config struct {
	Seed uint64
	// Nodes lists the nicknames in the order of supvisors_list. "n1'" denotes a second host with the same name
	// as n1.
	Nodes    []string
	Programs []Program
	// Core holds the options that all nodes share. Each node fills in its own identity, epoch, term and
	// processes.
	Core cluster.Config
	// Overrides holds, by nickname, the options of the nodes that do not use the shared options in Core.
	Overrides map[string]*cluster.Config
	// Machines maps nicknames to machine names, for nodes that share a machine.
	Machines map[string]string
	// Stereotypes maps each nickname to the node's Supvisors stereotypes (labels that rules can refer to).
	Stereotypes map[string][]string
	// MaxDelay is the maximum network delay of a message. Zero means 20 ms.
	MaxDelay time.Duration
	// OrderTime is the maximum time that a node needs for each command; commands are handled one at a time.
	// Zero means that commands take no time.
	OrderTime time.Duration
}

// Line is one entry of the transcript: a simulated event, a node's log message or a reply to a request.
type Line struct {
	At time.Duration
	// Node is the nickname of the node, or "" for an event that concerns the whole cluster.
	Node string
	Text string
}

// World is a simulated cluster with its network and clock. It is deterministic, and not safe for concurrent
// use.
type World struct {
	cfg Config
	rnd *rand.Rand
	// gossipRand is separate from rnd, so that gossip delays do not affect the other random choices.
	gossipRand *rand.Rand
	now        time.Duration
	events     eventHeap
	order      uint64
	// lastActivity is the time of the last event that was not a periodic tick.
	lastActivity time.Duration
	nodes        []*Node
	// cut holds the links that drop all messages, as pairs of sender and receiver index.
	cut           map[[2]int]bool
	wiring        wiring
	requests      map[uint64]*clientRequest
	lastRequestID uint64
	lines         []Line
	// Violation describes the first violated invariant and its time. It is empty if there is none.
	Violation string
	revoked   []cluster.Identity
	// Steps counts the steps of all cores.
	Steps int
	// quiet disables the transcript.
	quiet bool
	// hasNoClients is true if no client starts or stops processes during the scenario.
	hasNoClients bool
	// isCalm is true if no node or link fails, which enables stricter checks such as checkNoEarlyTimeout.
	isCalm bool
	// forbidsDuplicates makes it a violation to start a program that is already running on another node.
	forbidsDuplicates bool
	// upgrades has the same meaning as Sim.Upgrades.
	upgrades int
	// faulty makes streams occasionally drop or duplicate messages, and makes nodes occasionally ignore
	// commands.
	faulty bool
	// severed is the node whose stream no other node can read, or nil.
	severed *Node
	// quietTime is the time that the cluster gets to settle.
	quietTime time.Duration
	// jobsPaused prevents periodic jobs from starting.
	jobsPaused bool
	// unreported is a child whose state changes are not reported to its own core, or nil.
	unreported *child
	// unshared is a child whose state changes are not sent to the other nodes, or nil.
	unshared *child
	// startsOver marks the process starts that no start sequence waits for; see child.isStartOver.
	startsOver map[processStart]bool
	// heals counts the discrepancies that the periodic comparisons of process lists have found.
	heals int
	// wanted holds the processes that the users want to run. It is nil unless the scenario tracks the desired
	// state.
	wanted map[string]bool
	// secondLoss, if not zero, kills the node that receives the next failover command, this long after the
	// command is sent.
	secondLoss time.Duration
	// onSpawn, if not nil, is called before each spawn of a child. It may replace the child's program.
	onSpawn func(*Node, *child)
	// onStateChange, if not nil, is called after each state change of a child.
	onStateChange func()
}

type clientRequest struct {
	node *Node
	// run is the node's boot count at the time of the request.
	run     int
	replies int
	// cancelled is true if the client has disconnected, so that the request needs no reply.
	cancelled bool
	// onReply, if not nil, is called with the reply.
	onReply func(cluster.Reply)
}

// Node is one simulated host with its daemon.
type Node struct {
	w *World
	// label is the node's name in transcripts.
	label string
	// twin is the other host with the same name, or nil.
	twin *Node
	// isDuplicate is true while gossip associates this node's name with its twin.
	isDuplicate bool
	index       int
	id          cluster.Identity
	// core is nil while the node is down.
	core  *cluster.Core
	cfg   cluster.Config
	run   int
	epoch string
	// term, savedFrozen, sections and disk model the node's files, so they survive a restart.
	term        uint64
	savedFrozen []cluster.Frozen
	sections    []*section
	disk        disk
	// terms counts the election terms that the node has written to disk since termsFrom.
	terms     int
	termsFrom time.Duration
	// drift is the fraction by which the node's clock runs too fast.
	drift float64
	// wallOffset is the amount by which the node's wall clock is ahead.
	wallOffset time.Duration
	frozen     bool
	// isShuttingDown is true during a graceful shutdown, in which the node starts no processes.
	isShuttingDown bool
	// willRestart makes the node boot again after its shutdown.
	willRestart bool
	// deferred holds the events that arrived while the node was frozen.
	deferred []func()
	procs    []*child
	// isCheckScheduled is true if the waiting children are about to recheck their dependencies.
	isCheckScheduled bool
	// checkedView holds the applications as they were at the last dependency check.
	checkedView []*cluster.ApplicationView
	// locks lists the applications that hold their update lock on this node.
	locks        []string
	availability cluster.Availability
	// nodeList is the node's supvisors_list. Nil means all nodes.
	nodeList []string
	tick     int
	// modes is the cluster state that the node last published to its peers.
	modes cluster.Modes
	// ordered holds the expected load of each start that the node commanded at the time orderedAt.
	ordered   map[placement]int
	orderedAt time.Duration
	// started marks the starts that the node has commanded since the last election.
	started map[placement]bool
	// runningAtShutdown holds the PIDs of the processes that were running when the cluster began to shut down.
	runningAtShutdown map[placement]int
	// streams holds the ID of the stream from each peer, by node index. Zero means that no stream is open.
	streams []int
	// sees records, by node index, whether gossip reports the peer as alive.
	sees []bool
	// contacts holds the gossip state of each peer, by node index.
	contacts []contact
	address  addresses
	// lastMessageAt holds, by node index, the arrival time of the last stream message sent to each peer.
	lastMessageAt []time.Duration
	// lastOrderAt holds, by node index, the arrival time of the last command sent to each peer.
	lastOrderAt []time.Duration
	// inTransit counts the commands that have been sent but have not arrived yet.
	inTransit map[placement]int
	timerAt   time.Duration
}

// child is a simulated process of a node.
type child struct {
	prog *Program
	info cluster.ProcessInfo
	// isRemoved is true while the process is not part of the node's configuration.
	isRemoved bool
	// gen increases with every state change, which invalidates the child's older timers.
	gen int
	// starter is the node that commanded the last start, or nil if the process was started locally.
	starter *Node
	// launched is the time of the last start.
	launched time.Duration
	// isStartOver is true if no start sequence waits for the last start any more, because the process has
	// reached RUNNING or depends on a process that will not start by itself.
	isStartOver bool

	// tries counts the consecutive starts that did not become ready in time.
	tries int
	// readyDeadline is the time by which the current start must become ready.
	readyDeadline time.Duration
	// lastRunningAt is the time at which the process last left the state RUNNING.
	lastRunningAt time.Duration

	// shouldRun is true if the last order for a replica was a start.
	shouldRun bool
	// isLeaving is true if a replica is removed once it has stopped.
	isLeaving bool
	// isReplacing is true while the node replaces a replica in place.
	isReplacing bool
}

// New returns a world in which every node is down.
func New(cfg Config) *World {
	if cfg.MaxDelay == 0 {
		cfg.MaxDelay = 20 * time.Millisecond
	}
	w := &World{
		cfg:        cfg,
		rnd:        rand.New(rand.NewPCG(cfg.Seed, 1)),
		gossipRand: rand.New(rand.NewPCG(cfg.Seed, 6)),
		cut:        map[[2]int]bool{},
		requests:   map[uint64]*clientRequest{},
		startsOver: map[processStart]bool{},
	}
	for i, label := range cfg.Nodes {
		n := &Node{w: w, index: i, label: label, lastMessageAt: make([]time.Duration, len(cfg.Nodes))}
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
		n.address.actual = netip.AddrFrom4([4]byte{10, 0, byte(i), 1})
		n.address.advertised = n.address.actual
		w.nodes = append(w.nodes, n)
	}
	return w
}

// Quiet disables the transcript to speed up the simulation.
func (w *World) Quiet() { w.quiet = true }

// Lines returns the transcript lines that were added since the last call, and removes them from the transcript.
func (w *World) Lines() []Line {
	lines := w.lines
	w.lines = nil
	return lines
}

// Transcript returns the recorded transcript lines as text.
func (w *World) Transcript() string {
	var b strings.Builder
	for _, l := range w.lines {
		fmt.Fprintf(&b, "%7.2f %s: %s\n", l.At.Seconds(), l.Node, l.Text)
	}
	return b.String()
}

// Node returns the node with the given name from Config.Nodes. It panics if there is no such node.
func (w *World) Node(nick string) *Node {
	for _, n := range w.nodes {
		if n.label == nick {
			return n
		}
	}
	panic("clustertest: no node " + nick)
}

// find returns the node with the given identifier. Of two hosts with the same name, it returns the host that
// gossip knows.
func (w *World) find(identifier string) *Node {
	return w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool {
		return n.id.Identifier == identifier && !n.isDuplicate
	})]
}

func (w *World) delay() time.Duration { return time.Duration(1 + w.rnd.Int64N(int64(w.cfg.MaxDelay))) }

// injectsFault returns true with a probability of 1/n if random faults are enabled, and false otherwise.
func (w *World) injectsFault(n int) bool { return w.faulty && w.rnd.IntN(n) == 0 }

func (w *World) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rnd.Int64N(int64(b-a)))
}

func (w *World) logf(n *Node, format string, args ...any) {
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
		w.logf(nil, "VIOLATION %s", w.Violation)
	}
}

// startTime is the true wall-clock time at which every simulation starts.
var startTime = time.Unix(1_700_000_000, 0)

// clock returns the node's monotonic time, which may run too fast or too slow.
func (n *Node) clock() time.Time { return startTime.Add(n.elapsed()) }

func (n *Node) elapsed() time.Duration { return n.w.now + time.Duration(float64(n.w.now)*n.drift) }

func (n *Node) mono() float64 { return n.elapsed().Seconds() }

// wall returns the node's wall-clock time in Unix seconds.
func (n *Node) wall() float64 { return float64(startTime.Unix()) + n.mono() + n.wallOffset.Seconds() }

// until returns the simulated time that must pass before the node's clock reaches at.
func (n *Node) until(at time.Time) time.Duration {
	// Round up, and wait at least one nanosecond. Otherwise rounding could fire a timer too early again and
	// again.
	return max(time.Duration(float64(at.Sub(startTime))/(1+n.drift))+1-n.w.now, 1)
}

// JumpClock moves the node's wall clock forward or backward, as an administrator might.
func (n *Node) JumpClock(d time.Duration) {
	n.w.logf(n, "has its clock set by %s", d)
	n.wallOffset += d
}

// connected reports whether messages can travel from one node to another.
func (w *World) connected(from, to *Node) bool {
	return from.isMember() && to.isMember() && !w.cut[[2]int{from.index, to.index}]
}

// isMember reports whether the node is up and takes part in gossip.
func (n *Node) isMember() bool { return n.core != nil && n.availability < cluster.Withdrawn }

// linked reports whether messages can travel between two nodes in both directions.
func (w *World) linked(a, b *Node) bool { return w.connected(a, b) && w.connected(b, a) }

// Start boots a node.
func (n *Node) Start() {
	if n.core != nil {
		return
	}
	w := n.w
	n.run++
	n.frozen = false
	n.isShuttingDown = false
	n.deferred = nil
	n.tick = 0
	n.timerAt = 0
	n.isCheckScheduled = false
	n.streams = make([]int, len(w.nodes))
	n.sees = make([]bool, len(w.nodes))
	n.lastOrderAt = make([]time.Duration, len(w.nodes))
	n.inTransit = map[placement]int{}
	n.epoch = fmt.Sprintf("%012d %s", w.now.Microseconds(), n.label)
	n.contacts = make([]contact, len(w.nodes))
	n.address.advertised = n.address.actual
	n.claimName()
	cfg := w.cfg.Core
	if own := w.cfg.Overrides[n.id.Nick]; own != nil {
		cfg = *own
	}
	cfg.Self = n.id.Identifier
	cfg.Epoch = n.epoch
	cfg.Term = n.term
	cfg.Frozen = n.savedFrozen
	cfg.Settings = n.disk.file
	cfg.Programs = n.readSections()
	cfg.Instances = nil
	n.nodeList = w.wiring.lists[n.index]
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
	n.availability = cluster.Serving
	cfg.Processes = nil
	for i := range w.cfg.Programs {
		if p := &w.cfg.Programs[i]; p.isConfiguredOn(n.id.Nick) {
			ch := &child{prog: p, info: n.initialInfo(p)}
			n.procs = append(n.procs, ch)
			cfg.Processes = append(cfg.Processes, ch.info)
		}
	}
	n.core = cluster.New(n.clock(), cfg)
	n.cfg = cfg
	n.modes = cluster.Modes{Term: n.term}
	n.started = map[placement]bool{}
	w.logf(n, "starts")
	n.scheduleJobs()
	if w.revoked != nil {
		n.notifyRevoked()
	}
	run := n.run
	w.after(w.between(0, 200*time.Millisecond), func() { n.runTick(run) })
	w.gossip()
}

// initialInfo returns the ProcessInfo of a process that has never been started.
func (n *Node) initialInfo(p *Program) cluster.ProcessInfo {
	return cluster.ProcessInfo{
		Group:        p.Group,
		Name:         p.Name,
		Program:      cmp.Or(p.ProgramName, p.Name),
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

// declared returns the part of the node's identity that its peers know from their configuration alone.
func (n *Node) declared() cluster.Identity {
	id := n.id
	id.Machine = ""
	id.Stereotypes = nil
	return id
}

func (p *Program) isConfiguredOn(nick string) bool { return p.On == nil || slices.Contains(p.On, nick) }

// Kill takes the node and its child processes down at once, like a power cut.
func (n *Node) Kill() {
	if n.core == nil {
		return
	}
	n.w.logf(n, "is killed")
	n.core = nil
	n.breakStreams()
	n.w.gossip()
}

// SetAvailability changes the node's availability, for example to draining. A node that leaves the cluster
// receives no further messages.
func (n *Node) SetAvailability(s cluster.Availability) {
	if n.core == nil || n.frozen || n.availability == s {
		return
	}
	n.w.logf(n, "is to be %s", s)
	n.step(cluster.LocalAvailability{Availability: s})
	// The change completed the shutdown of the cluster.
	if n.core == nil {
		return
	}
	if before := n.availability; before >= cluster.Withdrawn {
		n.claimName()
	}
	n.availability = s
	if s >= cluster.Withdrawn {
		// A departed node publishes nothing, so read its state from its view.
		n.modes = n.core.View().Self.Modes
		n.closeStreams()
		clear(n.streams)
		clear(n.sees)
		clear(n.contacts)
	}
	n.w.gossip()
}

// LoseDisk erases the persisted state of a node that is down.
func (n *Node) LoseDisk() {
	if n.core == nil && n.term > 0 {
		n.w.logf(n, "loses its disk")
		n.term = 0
		n.savedFrozen = nil
	}
}

// Freeze suspends the daemon, like SIGSTOP. Its children keep running, and incoming events are queued.
func (n *Node) Freeze() {
	n.w.logf(n, "freezes")
	n.frozen = true
	n.w.gossip()
}

// Thaw resumes a frozen node and delivers the queued events.
func (n *Node) Thaw() {
	if !n.frozen || n.core == nil {
		return
	}
	n.w.logf(n, "thaws")
	n.frozen = false
	held := n.deferred
	n.deferred = nil
	for _, f := range held {
		f()
	}
	n.w.gossip()
}

// Partition splits the network into the given groups of nicknames. Nodes that are not listed join the first
// group.
func (w *World) Partition(groups ...[]string) {
	side := map[int]int{}
	for i, g := range groups {
		for _, nick := range g {
			side[w.Node(nick).index] = i
		}
	}
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			w.cut[[2]int{a.index, b.index}] = side[a.index] != side[b.index]
		}
	}
	w.logf(nil, "partition %v", groups)
	w.gossip()
}

// Cut drops all messages from one node to another. The opposite direction keeps working.
func (w *World) Cut(from, to *Node) {
	if from != to {
		w.cut[[2]int{from.index, to.index}] = true
		w.logf(nil, "cut from %s to %s", from.id.Nick, to.id.Nick)
		w.gossip()
	}
}

// Heal restores all network links.
func (w *World) Heal() {
	clear(w.cut)
	w.logf(nil, "heal")
	w.gossip()
}

// runTick delivers the periodic tick to the node's core, and schedules the next tick 5 seconds later.
func (n *Node) runTick(run int) {
	if n.core == nil || n.run != run {
		return
	}
	if !n.frozen {
		n.step(cluster.LocalTick{Tick: cluster.Tick{Counter: n.tick, Wall: n.wall(), Mono: n.mono()}})
		n.tick++
		n.sendProcessList()
	}
	n.w.afterTick(5*time.Second, func() { n.runTick(run) })
}

// step passes one event to the core, performs the resulting effects and checks the invariants.
func (n *Node) step(ev cluster.Event) {
	n.flushBatch(ev)
	if n.core == nil || n.w.Violation != "" {
		return
	}
	n.w.Steps++
	_, isSaveResult := ev.(cluster.SettingsSaved) // Only the core that began a write gets its result.
	if n.w.upgrades > 0 && n.w.Steps%n.w.upgrades == 0 && !isSaveResult && !n.core.IsBatching() {
		n.upgrade()
	}
	for _, e := range n.core.Step(n.clock(), ev) {
		n.applyEffect(e)
		if n.core == nil {
			return
		}
	}
	n.checkStep()
	if _, removed := ev.(cluster.LocalRemoved); removed && !n.core.IsBatching() || n.w.Steps%1024 == 0 {
		n.checkReferences()
	}
	if d, ok := ev.(cluster.PeerDelta); !ok || d.Delta.Tick == nil {
		n.scheduleDependencyCheck()
	}
	n.armTimer()
}

// flushBatch sends a Timer event if the core must process its batched events before it handles next.
func (n *Node) flushBatch(next cluster.Event) {
	if n.core != nil && n.core.NeedsTimer(next) {
		n.step(cluster.Timer{})
	}
}

// armTimer schedules a Timer event for the core's next deadline.
func (n *Node) armTimer() {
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
