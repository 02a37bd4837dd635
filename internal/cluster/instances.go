package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// checkLimit is how long a node may take to send its first Report after gossip has seen it. It gets twice the grace of a large cluster, as
// all nodes may have asked for it at once.
const checkLimit, crowd = 10 * time.Second, 20

// node is a Supvisors instance as this one knows it. What the node tells about itself (epoch to tick) is only ever replaced by
// what its stream brings.
type node struct {
	id    Identity
	rank  int // place in the configuration order
	state InstanceState

	epoch             string
	seq               uint64
	modes             Modes
	ownsInstances     bool    // no View or event shares the map of modes
	sights            *uint64 // of the Core
	running, wavering int     // of the instances in modes: seen RUNNING, in no definite state
	tick              Tick
	tickAt            time.Time // when the tick came, in the time of this node
	clock             float64   // its monotonic clock at clockAt, see mono
	clockAt           time.Time
	// localTick is the tick of this node during which the peer's last one came (local_sequence_counter and so on).
	localTick Tick
	forced    []Forced
	locks     []string // applications that hold an update lock there
	core      []string // its core_identifiers; nil when it does not tell
	standing  Standing
	ending    *Ending // nil while it goes on
	spares    bool    // see LocalSpares
	drain     *Drain

	found     bool               // nobody configured it: what it is called, only its Report tells
	joined    bool               // it has been RUNNING
	alive     bool               // gossip sees it
	unheard   bool               // but its Report does not come; STOPPED until it does
	silence   string             // why, as far as is known
	refuses   bool               // it does not know this node
	listens   bool               // it hears this node
	muted     string             // the run in which it fell silent; what it ran then counts until gossip loses it
	ended     bool               // it said itself that it ends
	parting   string             // why contact with it was lost
	absence   Absence            // why it takes no part
	holding   []process.Namespec // what was up there when it began to end
	trouble   string             // why it has no vote, "" when it has one or does not run
	differs   string             // what is configured otherwise there
	rival     *node              // that has its nick and keeps it
	refused   bool               // ISOLATED by what it said in the handshake: its next run may say something else
	fences    bool               // it has isolated this node
	revoked   bool               // ISOLATED as long as it is
	load      int                // expected load of the processes that are up there, in percent
	processes int                // how many are up there
	crashes   int                // processes that ended there in a way that nobody wanted
	sum       uint64             // of what it tells of its processes
	doubted   bool               // that was wrong, and its whole Report was asked for
	view      *InstanceView      // nil when it is out of date
	checkBy   time.Time          // deadline of CHECKING
}

// setModes changes the modes, and reports whether the node sees others than before.
func (n *node) setModes(m Modes) bool {
	same := oneMap(n.modes.Instances, m.Instances) || maps.Equal(n.modes.Instances, m.Instances)
	n.modes = m
	n.ownsInstances = false
	if !same {
		n.count()
	}
	return !same
}

// see changes the state in which a peer sees one instance, and reports whether that is new. Between two Views it copies the map only once.
func (n *node) see(seen SeenInstance) bool {
	old, known := n.modes.Instances[seen.Identifier]
	if known && old == seen.State {
		return false
	}
	if n.ownsInstances {
		n.modes.Instances[seen.Identifier] = seen.State
	} else {
		n.modes = n.modes.with(seen.Identifier, seen.State)
		n.ownsInstances = true
	}
	if known {
		n.countState(old, -1)
	}
	n.countState(seen.State, 1)
	*n.sights++
	return true
}

// count counts the instances that the node sees.
func (n *node) count() {
	*n.sights++
	n.running = 0
	n.wavering = 0
	for _, s := range n.modes.Instances {
		n.countState(s, 1)
	}
}

func (n *node) countState(s InstanceState, by int) {
	switch {
	case s == InstanceRunning:
		n.running += by
	case !s.stable():
		n.wavering += by
	}
}

func (n *node) String() string {
	if n.id.Nick == n.id.Identifier {
		return n.id.Nick
	}
	return "<" + n.id.Nick + ">" + n.id.Identifier
}

// sharesMachine reports whether two nodes are on one machine, as far as is known.
func (n *node) sharesMachine(m *node) bool {
	return m == n || n.id.sameMachine(m.id)
}

// sameMachine reports whether two nodes name the same machine.
func (id Identity) sameMachine(other Identity) bool {
	return id.Machine != "" && id.Machine == other.Machine
}

func (c *Core) addNode(id Identity) *node {
	c.sights++
	n := &node{id: id, rank: c.nextRank(), sights: &c.sights}
	c.nodes = append(c.nodes, n)
	c.byID[id.Identifier] = n
	c.touchNode(n)
	return n
}

// nextRank is greater than that of any node; some may have been forgotten.
func (c *Core) nextRank() int {
	if len(c.nodes) == 0 {
		return 0
	}
	return c.nodes[len(c.nodes)-1].rank + 1
}

// setInstance changes the state in which this node sees another one.
func (c *Core) setInstance(n *node, s InstanceState) {
	if n.state == s {
		return
	}
	n.state = s
	n.trouble = ""
	c.running = nil
	c.inSight()
	c.self.setModes(c.self.modes.with(n.id.Identifier, s))
	if n != c.self && (s == InstanceStopped || s == InstanceIsolated) {
		n.setModes(Modes{})
		n.epoch = ""
		n.seq = 0
		n.locks = nil
		n.standing = Serving // nothing counts until its next whole Report
		if n.forced != nil {
			n.forced = nil
			c.refreshForced(n)
		}
	}
	if s == InstanceRunning {
		c.setLeft(n, false)
		n.joined = true
		c.record(c.partOf(n))
	}
	if s == InstanceChecked {
		n.absence = Absence{}
	}
	if s == InstanceChecking {
		n.checkBy = c.now.Add(checkLimit + 2*c.grace())
		n.ended = false
		n.ending = nil
	}
	if s != InstanceRunning && c.self.modes.Master == n.id.Identifier {
		c.setMaster("")
	}
	if !s.active() {
		c.freeNick(n)
	}
	level := Warn
	if n == c.self {
		level = Info
	}
	c.log(level, "instance %s is %s", n, s)
	c.touchNode(n)
}

func (c *Core) peerJoined(ev PeerJoined) {
	n := c.byID[ev.Identity.Identifier]
	if n == nil {
		if !c.cfg.Discovery {
			return
		}
		ev.Identity.Nick = ev.Identity.Identifier
		n = c.addNode(ev.Identity)
		n.found = true
		c.self.setModes(c.self.modes.with(n.id.Identifier, InstanceStopped))
		c.log(Info, "instance %s was discovered", n)
	}
	if n == c.self {
		return
	}
	n.alive = true
	if n.state == InstanceStopped {
		if !n.unheard {
			c.setInstance(n, InstanceChecking)
		}
	} else if ev.Run != "" && n.epoch != "" && ev.Run != n.epoch {
		c.loseContact(n, "it was restarted")
	}
}

func (c *Core) peerLeft(ev PeerLeft) {
	n := c.byID[ev.Identifier]
	if n == nil || n == c.self {
		return
	}
	n.alive = false
	n.ended = ev.Ended
	if n.state == InstanceChecking && !ev.Ended {
		c.ignore(n) // gossip may bring a node again and again that nobody reaches: only its Report lets it in
	}
	c.loseContact(n, ev.Reason)
	n.fences = false
	if n.refused {
		n.refused = false
		if !n.revoked {
			c.setInstance(n, InstanceStopped)
		}
	}
	if ev.Ended && n.state != InstanceFailed && n.absence.Missed() {
		c.setAbsence(n, Absence{Kind: WasShutDown, Held: n.absence.Held})
	}
}

// loseContact declares a node that was in touch FAILED; settle makes it STOPPED or ISOLATED and takes its processes away.
func (c *Core) loseContact(n *node, reason string) {
	if (n.state.active() || n.muted != "") && n.state != InstanceFailed {
		c.log(Warn, "instance %s is lost: %s", n, reason)
		n.parting = reason
		c.setInstance(n, InstanceFailed)
	}
}

// peerReport takes a whole Report over. The first one of a node in CHECKING is the handshake.
func (c *Core) peerReport(r *Report) {
	n := c.byID[r.Identity.Identifier]
	if n == nil || n == c.self || n.state == InstanceIsolated || n.state == InstanceFailed {
		return
	}
	if n.state == InstanceStopped {
		if !n.alive || !n.unheard {
			return
		}
		if n.muted != "" && n.muted != r.Epoch {
			n.unheard = false
			c.loseContact(n, "it was restarted")
			return
		}
		c.setInstance(n, InstanceChecking)
	}
	n.unheard = false
	n.heard()
	if n.state != InstanceChecking && n.epoch != r.Epoch {
		c.loseContact(n, "it was restarted")
		return
	}
	if n.epoch == r.Epoch && r.Seq < n.seq {
		return
	}
	if n.state == InstanceChecking {
		n.differs = ""
		if reason := c.unauthorized(r); reason != "" {
			c.log(Warn, "instance %s is refused: %s", n, reason)
			c.loseProcesses(n) // it may have fallen silent before
			c.setInstance(n, InstanceIsolated)
			n.refused = true
			n.fences = reason == fenced
			n.trouble = reason
			c.setAbsence(n, Absence{Kind: WasRefused, Reason: reason})
			return
		}
		if n.found && !c.mayHaveNick(n, r) {
			return
		}
	}
	if n.found {
		n.id.Nick = r.Identity.Nick
	}
	n.core = r.Core
	if n.state == InstanceChecking && r.Core != nil && !slices.Equal(r.Core, c.self.core) {
		text := fmt.Sprintf("other core_identifiers: %q here and %q there; those of the smallest nick count",
			c.self.core, r.Core)
		c.log(Warn, "instance %s has %s", n, text)
		n.differs = strings.TrimPrefix(n.differs+"; "+text, "; ")
	}
	n.epoch = r.Epoch
	n.seq = r.Seq
	n.muted = ""
	n.id.Stereotypes = r.Identity.Stereotypes
	n.id.Machine = r.Identity.Machine
	n.id.Network = r.Identity.Network
	n.id.ServiceAddress = r.Identity.ServiceAddress
	n.localTick = c.self.tick
	n.setTick(r.Tick, c.now, n.state == InstanceChecking)
	c.setModes(n, r.Modes)
	c.tellDoubts(n, r.Processes)
	c.replaceProcesses(n, r.Processes)
	n.forced, n.locks, n.spares, n.drain = slices.Clone(r.Forced), slices.Clone(r.Locks), r.Spares, r.Drain
	c.setStanding(n, r.Standing)
	c.setEnding(n, r.Ending)
	c.refreshForced(n)
	if n.state == InstanceChecking {
		c.setInstance(n, InstanceChecked)
	}
	c.learnDone()
	c.mergeRecords(r.Records)
	c.deriveRecords(n)
	c.touchNode(n)
}

// fenced is why a node is refused that has lost this one. While it is there, this node must not begin a cluster of its own.
const fenced = "it has isolated this instance"

// unauthorized tells why a node must be isolated; "" when it is welcome.
func (c *Core) unauthorized(r *Report) string {
	isolated := ""
	if r.Modes.Instances[c.cfg.Self] == InstanceIsolated {
		isolated = fenced
	}
	mine, theirs := c.consistent(), r.Consistent
	var diff []string
	for _, o := range []struct {
		name         string
		mine, theirs any
	}{
		{name: "auto_fence", mine: mine.AutoFence, theirs: theirs.AutoFence},
		{name: "starting_strategy", mine: mine.Starting, theirs: theirs.Starting},
		{name: "conciliation_strategy", mine: mine.Conciliation, theirs: theirs.Conciliation},
		{name: "supvisors_failure_strategy", mine: mine.Failure, theirs: theirs.Failure},
	} {
		if o.mine != o.theirs {
			diff = append(diff, fmt.Sprintf("%s is %v here and %v there", o.name, o.mine, o.theirs))
		}
	}
	if len(diff) == 0 {
		return isolated
	}
	text := "its options are inconsistent: " + strings.Join(diff, ", ")
	if c.cfg.Strict {
		return text
	}
	n := c.byID[r.Identity.Identifier]
	n.differs = text
	c.log(Warn, "instance %s: %s", n, text)
	return isolated
}

// peerDelta takes one change of a Report over, in order. A gap asks for the whole Report.
func (c *Core) peerDelta(ev PeerDelta) {
	n := c.byID[ev.Identifier]
	if n == nil || n == c.self || n.epoch != ev.Epoch || n.state != InstanceChecked && n.state != InstanceRunning {
		return
	}
	if ev.Seq <= n.seq {
		return
	}
	if ev.Seq != n.seq+1 {
		c.log(Warn, "instance %s: change %d is missing", n, n.seq+1)
		n.localTick = c.self.tick // its stream works
		c.emit(Resync{Identifier: ev.Identifier})
		return
	}
	n.seq = ev.Seq
	n.heard()
	d := &ev.Delta
	if d.Instance != nil {
		c.modesChanged(n, n.see(*d.Instance))
	} else if m, ok := d.ModesAfter(n.modes); ok {
		c.setModes(n, m)
	}
	switch {
	case d.Tick != nil:
		n.localTick = c.self.tick
		n.setTick(*d.Tick, c.now, false)
		c.compareSum(n, d.Tick.Sum)
		c.confirmOverlaps(n)
		c.touchNode(n)
	case d.Process != nil:
		info := *d.Process
		c.observeChange(n, &info)
		c.processEvent(n, &info)
	case d.Ended != nil:
		info := *d.Ended
		c.processEvent(n, &info)
	case d.Records != nil:
		c.mergeRecords(d.Records)
	case d.Ending != nil:
		c.setEnding(n, d.Ending)
	case d.Removed != nil:
		c.removeProcess(n, *d.Removed)
	case d.Locks != nil:
		n.locks = slices.Clone(*d.Locks)
		c.touchNode(n)
	case d.Spares != nil:
		n.spares = *d.Spares
		n.drain = d.Drain
		c.touchNode(n)
	case d.Standing != nil:
		c.setStanding(n, *d.Standing)
	case d.Forced != nil:
		n.forced = mergeForced(n.forced, *d.Forced)
		c.refresh(c.find(d.Forced.Namespec))
	}
}

// setModes takes over what a peer says.
func (c *Core) setModes(n *node, m Modes) { c.modesChanged(n, n.setModes(m)) }

// modesChanged draws the conclusions from the new modes of a peer.
func (c *Core) modesChanged(n *node, seesOthers bool) {
	if seesOthers {
		c.inSight()
	}
	c.hearLeft(n.modes)
	if n.modes.Instances[c.cfg.Self] == InstanceIsolated && (n.state == InstanceChecked || n.state == InstanceRunning) {
		c.log(Warn, "instance %s has isolated this one", n)
		n.parting = fenced
		c.setInstance(n, InstanceFailed)
	}
	c.touchNode(n)
}

// newcomers reports whether nodes have passed the handshake and do not take part yet.
func (c *Core) newcomers() bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool { return n.state == InstanceChecked })
}

// activate lets the nodes that passed the handshake take part.
func (c *Core) activate() {
	for _, n := range c.nodes {
		if n.state == InstanceChecked {
			c.setInstance(n, InstanceRunning)
		}
	}
}

// invalidate ends the nodes that failed, and returns them with the processes that ran nowhere else. The processes are kept for a
// Master to take care of.
func (c *Core) invalidate() []*node {
	var gone []*node
	for _, n := range c.nodes {
		switch {
		case n.state == InstanceChecking && !n.checkBy.After(c.now) && n != c.self:
			c.log(Warn, "instance %s did not report in time", n)
			c.ignore(n)
		case n.state == InstanceFailed:
			gone = append(gone, n)
		}
	}
	for _, n := range gone {
		// Supvisors asks for the state of the Master, which is unknown when the Master is what was lost
		if !n.standing.member() { // as it has said before
			c.setLeft(n, true)
		}
		forget := n.standing == Gone && n.found && !n.revoked
		fence := n.revoked || n.modes.Instances[c.cfg.Self] == InstanceIsolated ||
			c.cfg.AutoFence && c.state().working() && !c.hasLeft(n) && n.rival == nil
		state := InstanceStopped
		if fence {
			state = InstanceIsolated
		}
		n.fences = n.modes.Instances[c.cfg.Self] == InstanceIsolated
		absence := c.whyGone(n, fence)
		if absence.Missed() {
			c.freeze(n)
		}
		c.loseProcesses(n)
		c.setInstance(n, state)
		c.depart(n, absence)
		c.relayRecords(n)
		switch {
		case forget:
			c.forget(n)
		case n.revoked:
			n.trouble = revoked
		case state == InstanceStopped:
			c.greet(n)
		}
	}
	return gone
}

// resolve turns identifiers, nicks and stereotypes into nodes, keeping their order and leaving out what is unknown.
func (c *Core) resolve(names []string) []*node {
	var nodes []*node
	add := func(n *node) {
		if !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	for _, name := range names {
		if n := c.byID[name]; n != nil {
			add(n)
			continue
		}
		if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.id.Nick == name }); i >= 0 {
			add(c.nodes[i])
			continue
		}
		for _, n := range c.nodes {
			if slices.Contains(n.id.Stereotypes, name) {
				add(n)
			}
		}
	}
	return nodes
}
