package cluster

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// A node offers a replicated program by publishing its definition. The process of a replica exists only on the node
// that the Master has assigned it to, which is called its holder. The Master starts a replica only after it has seen
// a single holder, and assigns it to another node only after the holder has removed it or is lost.
//
// The Master keeps no plan of its own. Whenever something about a program changes, every node derives the program's
// layout again, and the Master sends the orders that are missing. Programs are independent of each other and of the
// start sequences of Supvisors' rules.

// replicaScheduler compares the replicas that the cluster should have with those that it has. Every node does that,
// and the scheduler of the Master also sends the orders that remove the differences.
type replicaScheduler struct {
	*nodeTable
	cfg      *Config
	core     schedulerCore
	settings *settingsStore

	programs []*program // programs is sorted by group and name.
	// opening is the part for replicas of a request whose part for the other processes is just being planned, or nil.
	opening *ControlReplicas
	// changed lists the programs that the next reconciliation must review.
	changed []*program
	// haveNodesChanged is true if a change concerns all programs.
	haveNodesChanged bool
	// conditions, drains and master are the state of the nodes at the last reconciliation. master is nil while no
	// node may schedule replicas.
	conditions []nodeCondition
	drains     []drainProgress
	master     *node
	// hasHadMaster is true once the node has had such a Master since the daemon started.
	hasHadMaster bool
	// wakeAt is no later than the earliest program.wakeAt, or zero.
	wakeAt time.Time
	plans  map[process.Namespec]ReplicaPlan
	// incompatible names the programs whose plans make them wait for others, or yield to them.
	incompatible []process.Namespec
	// copies counts the processes of replicas on all nodes.
	copies int
	// wanted counts the replicas in all layouts, including those that have no copy yet.
	wanted int
	// unstarted is the sum of program.unstarted over all programs.
	unstarted map[*node]int
	// arriving holds the history of the replicas that the local node has agreed to add.
	arriving map[process.Namespec]ReplicaHistory
	requests []*replicaRequest
	batches  []*batch
	claims   claimTable
	// missedPrograms lists the programs for which the Master is about to carry out a stored restart.
	missedPrograms []*program
	// data has an entry for each app for which any node has a mark. Views share it, so it is never modified.
	data map[string]appData
	// staleData lists the apps whose entries the next reconciliation must derive again.
	staleData []string
	// views caches View.Programs. It is nil if it must be rebuilt.
	views []*ProgramView
	// lastSoakID is the ID of the latest Soak.
	lastSoakID uint64
}

func newReplicaScheduler(nodes *nodeTable, cfg *Config, core schedulerCore, settings *settingsStore) replicaScheduler {
	return replicaScheduler{
		nodeTable: nodes,
		cfg:       cfg,
		core:      core,
		settings:  settings,
		claims:    claimTable{peers: map[*node]BudgetReport{}, ownCalls: map[*node]*ownCall{}},
		unstarted: map[*node]int{},
		arriving:  map[process.Namespec]ReplicaHistory{},
	}
}

// program is a replicated program across the whole cluster.
type program struct {
	name process.Namespec
	// offers holds the definition that each node has published. It keeps the offers of lost nodes, so that a program
	// whose nodes are all lost is still reported as degraded.
	offers map[*node]*process.ReplicatedProgram
	// isWithdrawn is true if the roll-out that added the program has been rolled back. It is reset when a node
	// publishes a definition of the program again.
	isWithdrawn bool
	// offerRemovedAt is when a node last withdrew its offer. It is zero if a node has published a definition since.
	offerRemovedAt time.Time
	// replacedCount is the last value of the replicas option that a node was seen to replace, or nil.
	replacedCount *int
	// procs lists the processes of the program's replicas, sorted by name.
	procs []*proc
	// orders holds the last order that the local node has sent for each copy, until its effect shows or it expires.
	orders map[copyID]sentOrder
	// refusals holds the last failure of an order on each node.
	refusals map[*node]refusal
	// moving holds the history of the replicas that the Master has taken from their nodes, by replica number. On
	// the other nodes, it also covers the replicas that are due to move.
	moving map[int]ReplicaHistory
	// behindSince holds, for each node that has to catch up, when the local node noticed that.
	behindSince map[*node]time.Time
	// hasCurrentNode is true if any connected node had nothing to catch up with at the last review.
	hasCurrentNode bool
	// downSince holds, by replica.id, when the local node noticed that a replica is not RUNNING.
	downSince map[copyID]time.Time
	// unstarted counts, per node, the replicas that are assigned and about to start.
	unstarted map[*node]int
	lastStop  localStop
	// stopsOfEnded holds, by process name, the clock of the last stop of a local replica that had already ended.
	stopsOfEnded map[string]int64
	// lockWaits holds the update locks that delay the removal of second copies, or a missed restart.
	lockWaits lockWaits
	missed    missedRestarts
	// drainWaits is used only by the Master.
	drainWaits drainWaits
	// round and local are the parts of the Master and of a holder in the checks that precede a stop.
	round checkRound
	local localChecks

	isChanged bool
	// wakeAt is when the program must be reviewed even if nothing changes, or zero.
	wakeAt time.Time
	// layout and view are the results of the last review. They are nil if no node offers the program.
	layout *layout
	view   *ProgramView
	// worksSince is when the Master began to see the program run well despite a settings.Halt, or zero.
	worksSince time.Time
}

// nodeCondition holds the facts about a node on which the placement of all replicas depends.
type nodeCondition struct {
	node           *node
	state          InstanceState
	availability   Availability
	isSilent       bool
	isHidden       bool
	isBehindCut    bool
	isShuttingDown bool
	keepsUnmovable bool
	holdsStopOfAll bool
	drain          *Drain
	problem        string
	locks          process.NameList
}

func (s *replicaScheduler) conditionOf(n *node) nodeCondition {
	return nodeCondition{
		node:           n,
		state:          n.state,
		availability:   n.availability,
		isSilent:       n.silentEpoch != "",
		isHidden:       s.isHidden(n),
		isBehindCut:    s.isBehindCut(n),
		isShuttingDown: n.shutdown != nil,
		keepsUnmovable: n.keepsUnmovable,
		holdsStopOfAll: n.modes.HoldsStopOfAll,
		drain:          n.drain,
		problem:        n.problem,
		locks:          process.NewNameList(n.locks...),
	}
}

func compareNames(a, b process.Namespec) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Process, b.Process))
}

func (s *replicaScheduler) search(name process.Namespec) (int, bool) {
	return slices.BinarySearchFunc(s.programs, name, func(p *program, name process.Namespec) int {
		return compareNames(p.name, name)
	})
}

// find returns the program of that name, or nil.
func (s *replicaScheduler) find(name process.Namespec) *program {
	if i, ok := s.search(name); ok {
		return s.programs[i]
	}
	return nil
}

// ofApplication returns the programs of an application. The caller must not modify the slice.
func (s *replicaScheduler) ofApplication(name string) []*program {
	first, _ := s.search(process.Namespec{Group: name})
	end := first
	for end < len(s.programs) && s.programs[end].name.Group == name {
		end++
	}
	return s.programs[first:end]
}

func (s *replicaScheduler) findOrAdd(name process.Namespec) *program {
	i, ok := s.search(name)
	if !ok {
		s.programs = slices.Insert(s.programs, i, &program{
			name:         name,
			offers:       map[*node]*process.ReplicatedProgram{},
			orders:       map[copyID]sentOrder{},
			refusals:     map[*node]refusal{},
			moving:       map[int]ReplicaHistory{},
			behindSince:  map[*node]time.Time{},
			stopsOfEnded: map[string]int64{},
			lockWaits:    lockWaits{},
			drainWaits:   drainWaits{},
		})
	}
	return s.programs[i]
}

// touch makes the next reconciliation review a program.
func (s *replicaScheduler) touch(p *program) {
	if !p.isChanged {
		p.isChanged = true
		s.changed = append(s.changed, p)
	}
}

func (s *replicaScheduler) touchApplications(names []string) {
	for _, name := range names {
		for _, p := range s.ofApplication(name) {
			s.touch(p)
		}
	}
}

func (s *replicaScheduler) touchAll() { s.haveNodesChanged = true }

func (s *replicaScheduler) hasPrograms() bool { return len(s.programs) > 0 }

// replicaCount returns the number of replicas that exist or that should exist, whichever is higher.
func (s *replicaScheduler) replicaCount() int { return max(s.copies, s.wanted) }

func (s *replicaScheduler) hasSeenMaster() bool { return s.hasHadMaster }

// wake makes sure that a program is reviewed again at the given time or earlier.
func (s *replicaScheduler) wake(p *program, at time.Time) {
	p.wakeAt = earliest(p.wakeAt, at)
	s.wakeAt = earliest(s.wakeAt, at)
}

// earliest returns the earlier of two deadlines, where the zero time means no deadline.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// mayHoldReplicas reports whether the replicas that a node has reported are assumed to exist.
func (s *replicaScheduler) mayHoldReplicas(n *node) bool {
	return s.isConnected(n) || n.silentEpoch != ""
}

func (s *replicaScheduler) offersPrograms() bool {
	return slices.ContainsFunc(s.programs, func(p *program) bool { return p.offers[s.self] != nil })
}

func (s *replicaScheduler) storeOffer(n *node, offer process.ReplicatedProgram) {
	offer.Count = min(max(offer.Count, 0), process.MaxReplicas)
	p := s.findOrAdd(offer.Name())
	if old := p.offers[n]; old != nil && old.Count != offer.Count {
		p.replacedCount = &old.Count
	}
	p.offers[n] = &offer
	p.isWithdrawn = s.plans[p.name].IsWithdrawn
	p.offerRemovedAt = time.Time{}
	s.touch(p)
}

// withdrawOffer removes the offer of a node. If only lost nodes still offer the program, it counts as removed.
func (s *replicaScheduler) withdrawOffer(n *node, name process.Namespec) {
	p := s.find(name)
	if p == nil || p.offers[n] == nil {
		return
	}
	delete(p.offers, n)
	p.offerRemovedAt = s.core.currentTime()
	s.forgetIfOnlyLostNodesOffer(p)
	s.touch(p)
}

// mayBeOfferedOnlyByDeadNodes reports whether a node has withdrawn its offer, and no node that still offers the
// program has sent a tick since. Those nodes may have been dead already, although they did not count as lost yet.
func (p *program) mayBeOfferedOnlyByDeadNodes() bool {
	for n := range p.offers {
		if !n.tickAt.Before(p.offerRemovedAt) {
			return false
		}
	}
	return true
}

// forgetIfOnlyLostNodesOffer drops all definitions of a program if only lost nodes still have one.
func (s *replicaScheduler) forgetIfOnlyLostNodesOffer(p *program) {
	if !slices.ContainsFunc(s.nodes, func(n *node) bool { return p.offers[n] != nil && s.mayHoldReplicas(n) }) {
		clear(p.offers)
	}
}

// forgetNode removes all references to a node that is permanently gone.
func (s *replicaScheduler) forgetNode(n *node) {
	delete(s.claims.peers, n)
	delete(s.claims.ownCalls, n)
	for _, p := range s.programs {
		delete(p.offers, n)
		delete(p.refusals, n)
		delete(p.behindSince, n)
	}
}

func (s *replicaScheduler) setPlans(plans []ReplicaPlan) {
	before := s.plans
	s.plans = make(map[process.Namespec]ReplicaPlan, len(plans))
	s.incompatible = nil
	for _, plan := range plans {
		s.plans[plan.Program] = plan
		if plan.hasIncompatible() {
			s.incompatible = append(s.incompatible, plan.Program)
		}
		if p := s.find(plan.Program); p != nil {
			p.isWithdrawn = plan.IsWithdrawn
		}
	}
	for _, p := range s.programs {
		if !reflect.DeepEqual(before[p.name], s.plans[p.name]) {
			s.touch(p)
		}
	}
	for app := range s.data {
		if findWaivedGeneration(before, app) != findWaivedGeneration(s.plans, app) {
			s.staleData = append(s.staleData, app)
		}
	}
}

// trackReplica updates the program of a replica after its status on a node has changed. Either info may be nil.
func (s *replicaScheduler) trackReplica(p *proc, n *node, old, info *ProcessInfo) {
	if old != nil && old.IsReplica {
		s.copies--
		s.touch(s.findOrAdd(old.programName()))
	}
	if info != nil && info.IsReplica {
		s.copies++
		owner := s.findOrAdd(info.programName())
		if (old == nil || !old.IsReplica || old.Program != info.Program) && !slices.Contains(owner.procs, p) {
			owner.procs = insertSorted(owner.procs, p, func(p *proc) string { return p.ns.Process })
		}
		s.touch(owner)
	}
	s.touchIncompatible()
	if old.IsRunOfApp() && !info.IsRunOfApp() {
		s.touchApplications([]string{p.ns.Group}) // The successor of a removed job may be waiting for this run to end.
	}
	if latest := cmp.Or(info, old); latest != nil && latest.IsReplica {
		s.confirmOrder(s.findOrAdd(latest.programName()), copyID{node: n, name: p.ns.Process}, info)
		if !s.data[p.ns.Group].placement.Admits(n.id.Nick) {
			s.touchApplications([]string{p.ns.Group}) // The other programs may be waiting for this process to stop.
		}
	}
}

func (p *ProcessInfo) programName() process.Namespec {
	return process.Namespec{Group: p.Group, Process: p.Program}
}

// reconcile reviews the programs that have changed, advances the requests, and saves the settings.
func (s *replicaScheduler) reconcile() {
	s.settings.reviewLineage()
	s.settings.publishAppSummary()
	s.settings.fetch()
	s.reviewPrograms()
	for hasNews := true; hasNews; hasNews = s.claims.hasNews {
		s.claims.hasNews = false
		s.advanceRequests()
		for _, b := range s.batches {
			s.advanceBatch(b)
		}
		s.reviewPrograms() // A request may have claimed a stop, or ordered the removal of a local replica.
	}
	s.reviewCalls()
	s.publishClaims()
	s.settings.save()
}

// reviewPrograms brings the layouts and views of all programs up to date, and sends the orders that are missing.
func (s *replicaScheduler) reviewPrograms() {
	if len(s.programs)+len(s.data)+len(s.staleData) == 0 && s.self.settings.lineage.ID == "" {
		return
	}
	s.noticeNodeChanges()
	s.collectAnswers()
	s.reviewData()
	s.noticeDrainProgress()
	if !s.wakeAt.IsZero() && !s.wakeAt.After(s.core.currentTime()) {
		s.wakeAt = noDeadline
		for _, p := range s.programs {
			if p.wakeAt.After(s.core.currentTime()) {
				s.wakeAt = earliest(s.wakeAt, p.wakeAt)
			} else if !p.wakeAt.IsZero() {
				s.touch(p)
			}
		}
	}
	// A review that sends an order or writes a setting touches its program again. It does neither twice.
	for len(s.changed) > 0 {
		changed := s.changed
		s.changed = nil
		s.views = nil
		for _, p := range changed {
			s.reviewProgram(p)
		}
	}
}

// noticeNodeChanges touches all programs if a node has changed in a way that matters for placement.
func (s *replicaScheduler) noticeNodeChanges() {
	before := s.master
	s.master = s.findScheduler()
	isSame := func(n *node, last nodeCondition) bool { return s.conditionOf(n) == last }
	if !slices.EqualFunc(s.nodes, s.conditions, isSame) {
		s.conditions = mapSlice(s.nodes, s.conditionOf)
		s.haveNodesChanged = true
	}
	if s.haveNodesChanged || s.master != before {
		s.settings.recordLineageMembers()
		s.staleData = append(s.staleData, sortedKeys(s.data)...)
		for _, p := range s.programs {
			s.touch(p)
		}
	}
	s.haveNodesChanged = false
	s.hasHadMaster = s.hasHadMaster || s.master != nil
}

// drainProgress changes whenever a process changes on a draining node.
type drainProgress struct{ checksum uint64 }

// noticeDrainProgress touches the programs whose drain waits for other programs, if a draining node has changed.
func (s *replicaScheduler) noticeDrainProgress() {
	var drains []drainProgress
	for _, n := range s.nodes {
		if n.availability == Draining {
			drains = append(drains, drainProgress{checksum: n.checksum})
		}
	}
	if slices.Equal(drains, s.drains) {
		return
	}
	s.drains = drains
	for _, p := range s.programs {
		if p.layout != nil && p.layout.awaitsOtherPrograms {
			s.touch(p)
		}
	}
}

// findScheduler returns the Master that places the replicas, or nil. Two Masters that meet after a partition may
// stay in office until their start sequences have ended. The one with the later term then places all replicas.
func (s *replicaScheduler) findScheduler() *node {
	best := s.masterNode()
	if best == nil || !s.state().hasActiveMaster() {
		return nil
	}
	for _, n := range s.nodes {
		isOtherMaster := n.state == InstanceChecked && n.modes.Master == n.id.Identifier && n.modes.State.hasActiveMaster()
		if isOtherMaster && cmp.Or(cmp.Compare(n.modes.Term, best.modes.Term), byIdentifier(best, n)) > 0 {
			best = n
		}
	}
	return best
}

func (s *replicaScheduler) reviewProgram(p *program) {
	p.isChanged = false
	p.wakeAt = noDeadline
	s.expireOrders(p)
	p.lockWaits.forgetReleased(p.name.Group)
	p.drainWaits.forgetUndrained()
	s.countUnstarted(p, nil)
	s.trackLocalChildren(p)
	if p.isWithdrawn || p.mayBeOfferedOnlyByDeadNodes() { // A lost node cannot withdraw its offer.
		s.forgetIfOnlyLostNodesOffer(p)
	}
	s.setLayout(p, s.buildLayout(p))
	s.dropLostCopies(p)
	if p.layout == nil {
		s.setView(p, nil)
		s.reviewClaims(&layout{program: p})
		if len(p.procs) == 0 && !p.isChanged {
			s.dropProgram(p)
		}
		return
	}
	s.countUnstarted(p, p.layout.unstartedPerNode())
	s.removeMisplaced(p.layout)
	s.stopLocalCopies(p.layout)
	s.abandonRestarts(p.layout)
	s.reviewClaims(p.layout)
	s.recordHaltedDrain(p.layout)
	p.layout.carrySuccessions()
	s.recordTaskRuns(p.layout)
	if s.master == s.self && !s.settings.lacksSettingsOf(p.name.Group) {
		s.scheduleProgram(p.layout)
	} else {
		s.anticipateMoves(p.layout)
		p.missed.noticedAt = noDeadline
	}
	s.setView(p, s.buildProgramView(p.layout))
	s.reviewHalt(p.layout)
}

// setLayout replaces the layout of a program. l may be nil.
func (s *replicaScheduler) setLayout(p *program, l *layout) {
	if p.layout != nil {
		s.wanted -= len(p.layout.replicas)
	}
	if l != nil {
		s.wanted += len(l.replicas)
	}
	p.layout = l
}

// dropProgram forgets a program that no node has any more. If the application has no other program, dropProgram also
// forgets the replicas that the local node agreed to add but failed to add.
func (s *replicaScheduler) dropProgram(p *program) {
	s.programs = without(s.programs, p)
	maps.DeleteFunc(s.arriving, func(name process.Namespec, _ ReplicaHistory) bool {
		return len(s.ofApplication(name.Group)) == 0
	})
}

// countUnstarted replaces the share of a program in replicaScheduler.unstarted.
func (s *replicaScheduler) countUnstarted(p *program, counts map[*node]int) {
	total := s.unstarted
	for n, count := range p.unstarted {
		total[n] -= count
		if total[n] == 0 {
			delete(total, n)
		}
	}
	for n, count := range counts {
		total[n] += count
	}
	p.unstarted = counts
}

// dropLostCopies forgets the replicas that lost nodes had. A replica without a new node stays, so that Supvisors'
// methods show it as FATAL.
func (s *replicaScheduler) dropLostCopies(p *program) {
	lost := matching(s.nodes, func(n *node) bool { return !s.mayHoldReplicas(n) })
	for _, q := range p.procs {
		for _, n := range lost {
			if info := q.infos[n]; p.owns(info) && (p.layout == nil || !p.layout.lacksProcess(info.Index)) {
				s.core.removeProcess(n, q.ns)
			}
		}
	}
	p.procs = retain(p.procs, func(q *proc) bool {
		for _, info := range q.infos {
			if p.owns(info) {
				return true
			}
		}
		return false
	})
}

// owns reports whether info, which may be nil, describes a replica of the program.
func (p *program) owns(info *ProcessInfo) bool {
	return info != nil && info.IsReplica && info.Program == p.name.Process
}
