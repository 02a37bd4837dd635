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
)

// Program describes a simulated program. It is configured on all nodes, unless On lists specific nodes.
type Program struct {
	Group string `json:"group,omitzero"`
	Name  string `json:"name,omitzero"`
	// ProgramName is the name of the program if the program has several processes. It defaults to Name.
	ProgramName string `json:"program_name,omitzero"`
	// Index is the number of this process among the processes of its program.
	Index int `json:"index,omitzero"`
	// On lists the nicknames of the nodes that have the program. Nil means all nodes.
	On        []string `json:"on,omitzero"`
	StartSecs int      `json:"start_secs,omitzero"`
	// ExitsAfter is how long the process runs before it exits by itself. Zero means that it never exits.
	ExitsAfter time.Duration `json:"exits_after,omitzero"`
	ExitCode   int           `json:"exit_code,omitzero"`
	// FailStart makes every start of the process fail before startsecs have passed.
	FailStart bool `json:"fail_start,omitzero"`
	// RetriesFatal makes the node start a FATAL replica again, as in an app.
	RetriesFatal bool `json:"retries_fatal,omitzero"`
	// UnhealthyAfter, unless it is 0, is how long a replica runs until alive_action=stop stops it.
	UnhealthyAfter time.Duration `json:"unhealthy_after,omitzero"`
	// StopDuration is how long the process takes to exit after the stop signal.
	StopDuration time.Duration `json:"stop_duration,omitzero"`

	// ReadyAfter is the time from the spawn until the ready_check passes, and replaces StartSecs. Zero means
	// that the program has no ready_check.
	ReadyAfter   time.Duration `json:"ready_after,omitzero"`
	ReadyTimeout time.Duration `json:"ready_timeout,omitzero"`
	// DependsOn lists the processes, as "group:name", that must be RUNNING before each spawn. With the suffix
	// "(exited)", they must have succeeded.
	DependsOn []string `json:"depends_on,omitzero"`

	// Every, if not zero, makes the program a periodic job that runs on all nodes at this interval.
	Every time.Duration `json:"every,omitzero"`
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
	// ticketRand takes the place of rnd for the messages that only publish tickets.
	ticketRand *rand.Rand
	// isScripted is true for the world of a script.
	isScripted bool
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
	sent  messageCounts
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
	// spawnTime is how long a child is STARTING without a pid. It must be shorter than the child's start.
	spawnTime time.Duration
	// onSpawn, if not nil, is called before each spawn of a child. It may replace the child's program.
	onSpawn func(*Node, *child)
	// onSignal, if not nil, is called when a child gets its stop signal.
	onSignal func(*child)
	// hasDependents is true once a process with a dependency exists. Until then, a stop needs no view.
	hasDependents bool
	// onStateChange, if not nil, is called after each state change of a child.
	onStateChange func()
	// isRestartWatched is true while all stops of replicas belong to a restart.
	isRestartWatched bool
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
	// isHeld is true while the stop of the process waits for its dependents.
	isHeld bool
	// checkFailure is the result of a CheckReplica effect, and checkTime is how long the check takes.
	checkFailure string
	checkTime    time.Duration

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
	// isSpare is true if the Master has added the replica as a spare.
	isSpare bool
	// hasBadPage is true if the replica runs, but would fail its visitors.
	hasBadPage bool
}

// New returns a world in which every node is down.
func New(cfg Config) *World {
	if cfg.MaxDelay == 0 {
		cfg.MaxDelay = 20 * time.Millisecond
	}
	w := &World{
		cfg:        cfg,
		rnd:        rand.New(rand.NewPCG(cfg.Seed, 1)),
		ticketRand: rand.New(rand.NewPCG(cfg.Seed, 41)),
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

// connected reports whether messages can travel from one node to another.
func (w *World) connected(from, to *Node) bool {
	return from.isMember() && to.isMember() && !w.cut[[2]int{from.index, to.index}]
}

// linked reports whether messages can travel between two nodes in both directions.
func (w *World) linked(a, b *Node) bool { return w.connected(a, b) && w.connected(b, a) }

func (p *Program) isConfiguredOn(nick string) bool { return p.On == nil || slices.Contains(p.On, nick) }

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
