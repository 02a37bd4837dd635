package cluster

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// catchUpGrace is how long the Master keeps replicas back for a node that is catching up. Without this wait, the
// first node to be ready after a power cut would get all replicas.
const catchUpGrace = 5 * time.Second

// layout compares the replicas that a program should have with the copies that the nodes hold. It is derived from
// published facts, so all nodes get the same result, apart from the orders that they have in flight.
type layout struct {
	*program
	// definition is the offer that counts, and source is its node.
	definition *process.ReplicatedProgram
	source     *node
	// options holds the options in force. Its Count includes a user's scale, and its Port includes port=auto.
	options process.ReplicaOptions
	// isScaled is true if a user has set the count.
	isScaled bool
	// isManualTask is true if each start of the program asks for one run.
	isManualTask bool
	// plan is nil unless a roll-out is changing the program.
	plan *ReplicaPlan
	// data says where the program's app may run.
	data sticky.Placement
	// restarts holds the stored restarts of the program that are in force.
	restarts []settings.Record
	// nodes lists the nodes that offer the program, including lost ones.
	nodes []*node
	// replicas is sorted by number, or by node if the program has a process on each node.
	replicas []*replica
	byIndex  map[int]*replica
	byID     map[copyID]*replica
	// spare is nil unless the program should have one now. It is not counted in active.
	spare *spare
	// spareHolders lists the nodes that have the process of a spare, including one that is being removed.
	spareHolders []*node
	// surplus lists the copies that belong to no replica.
	surplus []*replicaCopy
	// active and stopped count the copies on each node that should run and that a user has stopped.
	active, stopped map[*node]int
	// leaving counts the copies in active that are being taken from their node.
	leaving map[*node]int
	// inFlight counts the orders of the local node that each node has not begun to execute.
	inFlight map[*node]int
	// awaitsOtherPrograms is true if a drain waits for something outside this program.
	awaitsOtherPrograms bool
	// isMoveBlocked is true if the Master has found that waiting will not let a further replica leave its node.
	isMoveBlocked bool
}

// replica is one process that a program should have.
type replica struct {
	name  string
	index int
	// only is the node of the process if the program has one on each node, and nil otherwise.
	only *node
	// request is the user's last start or stop, or the zero Record.
	request   settings.Record
	isStopped bool
	// taskRun is the record of the run that has followed the request if the program is a manual task, or the zero Record.
	taskRun settings.Record
	// copies has the copy that should stay first. It normally has one element, and none if the replica is pending.
	copies []*replicaCopy
	// wasLost is true if the replica was up on a node that is lost.
	wasLost bool
	// isClaimed is true from the grant of a stop until its claim is withdrawn.
	isClaimed bool
	// failedCheck is nil unless the replica has failed its last check and is not unhealthy yet.
	failedCheck *FailedCheck
	// isUnconfirmed is true if the holder has not answered the last round of checks. Only the Master knows that.
	isUnconfirmed bool
}

// id identifies a replica within its program. It has a node only if the program has a process on each node.
func (r *replica) id() copyID { return copyID{node: r.only, name: r.name} }

// copyID identifies the process of a replica on one node.
type copyID struct {
	node *node
	name string
}

// replicaCopy is a replica on one node.
type replicaCopy struct {
	copyID
	// info is nil while the node is creating or replacing the process.
	info *ProcessInfo
	// isReplacing is true while the node restarts or replaces the process by itself.
	isReplacing bool
	// isLeaving is true if the removal of the copy has been ordered.
	isLeaving bool
}

// holder returns the copy that should stay, or nil if the replica is pending.
func (r *replica) holder() *replicaCopy {
	if len(r.copies) == 0 {
		return nil
	}
	return r.copies[0]
}

// isActive reports whether a replica is up, or whether its node will start it without an order. The receiver may be
// nil.
func (p *ProcessInfo) isActive() bool {
	return p != nil && (p.State.IsRunning() || p.WillRestart || p.NextRun != 0)
}

// isReady reports whether a copy is RUNNING or, for a job, has an active schedule. The receiver may be nil.
func (h *replicaCopy) isReady() bool {
	return h != nil && h.info != nil && !h.isLeaving && (h.info.State == process.Running || h.info.NextRun != 0)
}

// hasChild reports whether a copy has an operating system process that is not stopping.
func (h *replicaCopy) hasChild() bool {
	return h.info != nil && h.info.PID != 0 && h.info.State.IsRunning()
}

// reportsLease reports whether the node of a copy last said that the copy runs under a lease.
func (h *replicaCopy) reportsLease() bool {
	return h.info != nil && h.info.Leased && h.info.State.IsRunning()
}

// hasEnded reports whether a replica was given up or has exited for good, and no user has started it since.
func (r *replica) hasEnded() bool {
	h := r.holder()
	if h == nil || h.info == nil || h.isLeaving || h.isReplacing || h.info.Job {
		return false
	}
	state := h.info.State
	staysExited := state == process.Exited && !h.info.WillRestart
	isDown := h.info.isGivenUp() || state == process.Unknown || staysExited
	return isDown && r.request.Clock <= h.info.Replica.Request
}

// isOnEachNode reports whether each eligible node has a process of the program. That includes a job with one
// replica, whose lease lets only one node do each run.
func (l *layout) isOnEachNode() bool { return !isNumbered(l.options) }

// buildLayout returns the current layout of a program, or nil if no node offers it.
func (s *replicaScheduler) buildLayout(p *program) *layout {
	l := &layout{
		program:  p,
		data:     s.data[p.name.Group].placement,
		restarts: s.settings.current.Restarts(p.name.Group, p.name.Process),
		byIndex:  make(map[int]*replica, len(p.procs)),
		byID:     make(map[copyID]*replica, len(p.procs)),
		active:   map[*node]int{},
		stopped:  map[*node]int{},
		leaving:  map[*node]int{},
		inFlight: s.countOrdersInFlight(p),
	}
	l.nodes = matching(s.nodes, func(n *node) bool { return p.offers[n] != nil })
	if len(l.nodes) == 0 {
		return nil
	}
	if plan, ok := s.plans[p.name]; ok {
		l.plan = &plan
	}
	s.trackCatchUp(l)
	s.chooseOptions(l)
	s.listReplicas(l)
	for _, r := range l.replicas {
		s.sortCopies(l, r.copies)
	}
	l.isManualTask = l.describesManualTask()
	for _, r := range l.replicas {
		r.request = s.lastRequest(p.name, r.index, r.only)
		r.taskRun = s.findTaskRun(l, r)
		h := r.holder()
		awaitsFirstStart := l.options.BeginsStopped && r.request.Value == "" && (h == nil || !h.info.isActive())
		r.isStopped = r.request.Value == settings.Stopped || awaitsFirstStart || s.isIdleTask(l, r)
		if h != nil {
			l.countCopy(r, h.node)
			if h.isLeaving && !r.isStopped {
				l.leaving[h.node]++
			}
		}
	}
	s.addSpare(l)
	return l
}

func (l *layout) countCopy(r *replica, n *node) {
	switch {
	case l.isSpare(r):
		l.spareHolders = appendNew(l.spareHolders, n)
	case r.isStopped:
		l.stopped[n]++
	default:
		l.active[n]++
	}
}

// trackCatchUp notes which nodes lack the program's current version or settings.
func (s *replicaScheduler) trackCatchUp(l *layout) {
	for _, n := range l.nodes {
		if l.plan != nil && !s.mayHoldReplicas(n) && !l.offers[n].IsOutdated {
			outdated := *l.offers[n] // The lost node misses the roll-out.
			outdated.IsOutdated = true
			l.offers[n] = &outdated
		}
	}
	isBehind := func(n *node) bool { return l.offers[n].IsOutdated || !s.settings.hasSettingsOf(n, l.name.Group) }
	hasCurrentNode := slices.ContainsFunc(l.nodes, func(n *node) bool { return s.isConnected(n) && !isBehind(n) })
	if hasCurrentNode && !l.hasCurrentNode {
		clear(l.behindSince) // The time for which all nodes have waited, as at startup, counts against none of them.
	}
	l.hasCurrentNode = hasCurrentNode
	for _, n := range l.nodes {
		if !isBehind(n) || !s.isConnected(n) || s.master == nil {
			delete(l.behindSince, n)
			continue
		}
		if !l.isBehind(n) {
			l.behindSince[n] = s.core.currentTime()
		}
		if end := l.behindSince[n].Add(catchUpGrace); end.After(s.core.currentTime()) {
			s.wake(l.program, end)
		}
	}
}

func (l *layout) isBehind(n *node) bool { return !l.behindSince[n].IsZero() }

// chooseOptions takes the options from the node that has read its files last, and applies the settings and the plan.
func (s *replicaScheduler) chooseOptions(l *layout) {
	l.source = slices.MinFunc(l.nodes, func(a, b *node) int {
		x, y := l.offers[a], l.offers[b]
		return cmp.Or(trueFirst(!x.IsRetired, !y.IsRetired), trueFirst(!x.IsOutdated, !y.IsOutdated),
			cmp.Compare(y.ReadAt, x.ReadAt), byIdentifier(a, b))
	})
	l.definition = l.offers[l.source]
	l.options = l.definition.ReplicaOptions
	if scale, ok := s.settings.current.Get(l.key(settings.Count)); ok && !s.isScaleObsolete(l, scale) {
		l.options.Count = min(numberOf(scale), process.MaxReplicas)
		l.isScaled = true
	}
	if l.plan != nil {
		l.options = l.plan.Options
	}
	if port, ok := s.settings.current.Get(l.key(settings.Port)); ok && l.options.HasAutoPort {
		l.options.Port = numberOf(port)
	}
}

// isScaleObsolete reports whether the replicas option has changed on all nodes since a user set the count.
func (s *replicaScheduler) isScaleObsolete(l *layout, scale settings.Record) bool {
	if l.plan != nil || l.definition.IsOutdated || !s.isConnected(l.source) {
		return false
	}
	// Only a successful roll-out changes the option of an app, and it adapts the count itself; see ScaleUpdate. The
	// offers of a failed version can outlast its plan.
	if l.definition.Version != 0 {
		return false
	}
	// If the files differ, the unchanged option may be on a node that has not returned after a power cut.
	isUnheard := func(n *node) bool { return n != s.self && n.tickAt.IsZero() && !s.hasLeft(n) }
	hasSeenChange := l.replacedCount != nil && *l.replacedCount == scale.Configured
	if !hasSeenChange && slices.ContainsFunc(s.nodes, isUnheard) {
		return false
	}
	return !slices.ContainsFunc(l.nodes, func(n *node) bool {
		offer := l.offers[n]
		isUnchanged := offer.Count == scale.Configured && !offer.IsOnAllNodes && !offer.IsJob
		return isUnchanged && !offer.IsOutdated
	})
}

func (p *program) key(kind settings.Kind) settings.Key { return programKey(p.name, kind) }

func programKey(program process.Namespec, kind settings.Kind) settings.Key {
	return settings.Key{Application: program.Group, Kind: kind, Name: program.Process}
}

// numberOf returns the value of a count or a port. An invalid value counts as 0.
func numberOf(r settings.Record) int {
	n, _ := strconv.Atoi(r.Value)
	return max(n, 0)
}

// runKey returns the key of the starts and stops of a program. The suffix selects the whole program (""), the replica
// with a number ("/3"), or the replica on a node ("/@nick"). Program names cannot contain a slash.
func runKey(program process.Namespec, suffix string) settings.Key {
	return settings.Key{Application: program.Group, Kind: settings.Run, Name: program.Process + suffix}
}

func indexSuffix(index int) string  { return "/" + strconv.Itoa(index) }
func nickSuffix(nick string) string { return "/@" + nick }
func nodeSuffix(n *node) string     { return nickSuffix(n.id.Nick) }

// lastRequest returns the latest start or stop that concerns a replica. The node is nil unless the program has a
// process on each node.
func (s *replicaScheduler) lastRequest(program process.Namespec, index int, only *node) settings.Record {
	suffix := indexSuffix(index)
	if only != nil {
		suffix = nodeSuffix(only)
	}
	return lastRequestIn(s.settings.current, program, suffix)
}

// lastRequestIn returns the later of the requests for a whole program and for its replica with a runKey suffix.
func lastRequestIn(set settings.Set, program process.Namespec, suffix string) settings.Record {
	whole, _ := set.Get(runKey(program, ""))
	if own, _ := set.Get(runKey(program, suffix)); own.IsLaterThan(whole) {
		return own
	}
	return whole
}

// listReplicas creates the replicas of a layout and distributes the existing copies over them.
func (s *replicaScheduler) listReplicas(l *layout) {
	add := func(index int, only *node) {
		r := &replica{name: l.options.ReplicaName(l.name.Process, index), index: index, only: only}
		l.replicas = append(l.replicas, r)
		l.byID[r.id()] = r
		if only == nil {
			l.byIndex[index] = r
		}
	}
	if l.isOnEachNode() {
		for _, n := range l.nodes {
			isUsable := s.mayHoldReplicas(n) && l.availabilityOf(n) == Serving && !l.isDataElsewhere(n)
			if isUsable && (l.rejectOffer(n) == "" || l.staysOnSickNode(n)) {
				add(0, n)
			}
		}
	} else {
		for _, index := range l.indexes() {
			add(index, nil)
		}
	}
	for _, h := range s.listCopies(l) {
		// A roll-out may turn a job into a service of the same name, or the reverse. If the job becomes a manual task,
		// its last run counts as a run of that task.
		isOtherKind := l.plan != nil && h.info != nil && h.info.Job != l.options.IsJob &&
			!(l.definition.IsManualTask && h.info.IsRunOfApp())
		if r := cmp.Or(l.byID[h.copyID], l.byID[copyID{name: h.name}]); r != nil && !isOtherKind {
			r.copies = append(r.copies, h)
		} else {
			l.surplus = append(l.surplus, h)
		}
	}
	for _, q := range l.procs {
		if r := l.byID[copyID{name: q.ns.Process}]; r != nil {
			r.wasLost = q.lostWithNode()
		}
	}
}

// indexes returns the numbers of the replicas in ascending order.
func (l *layout) indexes() []int {
	var list []int
	for index := range l.options.Count {
		list = append(list, index)
	}
	if l.plan == nil {
		return list
	}
	return append(list, retain(sortedKeys(l.plan.Added), func(index int) bool { return index >= l.options.Count })...)
}

// listCopies returns the copies that exist, that a node is replacing, or that the local node has just ordered.
func (s *replicaScheduler) listCopies(l *layout) []*replicaCopy {
	copies := make(map[copyID]*replicaCopy, len(l.procs))
	copyOf := func(id copyID) *replicaCopy {
		if copies[id] == nil {
			copies[id] = &replicaCopy{copyID: id, isLeaving: l.orders[id].action == RemoveReplica}
		}
		return copies[id]
	}
	for _, q := range l.procs {
		for n, info := range q.infos {
			// A node that is shutting down starts nothing, so its replicas are free as soon as they have stopped.
			isGone := info.SpawnErrKind == process.SpawnErrNodeLost || (n.shutdown != nil && info.State.IsStopped())
			if l.owns(info) && s.mayHoldReplicas(n) && !isGone {
				h := copyOf(copyID{node: n, name: info.Name})
				h.info = info
				h.isLeaving = h.isLeaving || info.Replica.IsLeaving
			}
		}
	}
	for _, n := range matching(l.nodes, s.mayHoldReplicas) {
		for _, name := range l.offers[n].Replacing {
			copyOf(copyID{node: n, name: name}).isReplacing = true
		}
	}
	for id, o := range l.orders {
		if o.action == AddReplica {
			copyOf(id)
		}
	}
	// A restore does not wait for a former data node that hangs.
	maps.DeleteFunc(copies, func(id copyID, _ *replicaCopy) bool {
		return l.isDataElsewhere(id.node) && !s.isConnected(id.node)
	})
	s.dropMovedCopies(l, copies)
	return slices.SortedFunc(maps.Values(copies), func(a, b *replicaCopy) int {
		return cmp.Or(cmp.Compare(a.name, b.name), byIdentifier(a.node, b.node))
	})
}

// trueFirst compares two booleans so that true sorts before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// lacksProcess reports whether the program should have the replica with this number, and no node has created it.
func (l *layout) lacksProcess(index int) bool {
	r := l.byIndex[index]
	return r != nil && (r.holder() == nil || r.holder().info == nil)
}

// unstartedPerNode counts the replicas that are assigned and about to start.
func (l *layout) unstartedPerNode() map[*node]int {
	counts := map[*node]int{}
	for _, r := range l.replicas {
		if l.isAboutToStart(r) {
			counts[r.holder().node]++
		}
	}
	return counts
}

func (l *layout) isAboutToStart(r *replica) bool {
	h := r.holder()
	if h == nil {
		return false
	}
	shouldRun := !r.isStopped && !r.hasEnded() && !r.hasFailedEarlier() && !l.options.IsJob
	isUnstarted := h.info == nil || h.info.State == process.Stopped
	return shouldRun && isUnstarted
}
