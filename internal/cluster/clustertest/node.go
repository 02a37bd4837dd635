package clustertest

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/hlc"
	"github.com/supvisors/supvisors/internal/process"
)

// Node is one simulated host with its daemon.
type Node struct {
	w *World
	// label is the node's name in transcripts.
	label string
	pages pageModel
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
	// term, the saved… fields, sections and disk model the node's files, so they survive a restart.
	term             uint64
	savedFrozen      []cluster.Frozen
	savedAssignments []cluster.NodeAssignment
	savedRecords     cluster.StoredRecords
	sections         []*section
	disk             disk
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
	// leftovers holds the children that have outlived a killed daemon, until the next daemon adopts them.
	leftovers []*child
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

// isMember reports whether the node is up and takes part in gossip.
func (n *Node) isMember() bool { return n.core != nil && n.availability.IsMember() }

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
	cfg.Assignments = n.savedAssignments
	cfg.Records = n.savedRecords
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
			n.adoptLeftover(ch)
			n.procs = append(n.procs, ch)
			cfg.Processes = append(cfg.Processes, ch.info)
		}
	}
	cfg.Clock = new(hlc.Clock)
	n.core = cluster.New(n.clock(), cfg)
	n.cfg = cfg
	n.modes = n.core.Report().Modes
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
	n.w.hasDependents = n.w.hasDependents || len(p.DependsOn) > 0
	return cluster.ProcessInfo{
		DependsOn:    process.NewNameList(p.DependsOn...),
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
	if before := n.availability; !before.IsMember() {
		n.claimName()
	}
	n.availability = s
	if !s.IsMember() {
		// A departed node publishes nothing, so read its state from its view.
		n.modes = n.core.Report().Modes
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
		n.savedAssignments = nil
		n.savedRecords = cluster.StoredRecords{}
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
