package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/hlc"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// SyncOptions is the set of enabled synchro_options, indexed by rules.SyncOption.
type SyncOptions [rules.SyncUser + 1]bool

// minSynchro is the minimum time that a node with the synchro option CORE waits for other nodes. It equals
// Supvisors' SYNCHRO_TIMEOUT_MIN.
const minSynchro = 15 * time.Second

// Config holds the settings and the initial state from which New creates a Core.
type Config struct {
	// Self is the identifier of the local node.
	Self string
	// Epoch identifies this run of the local node. It changes with every restart.
	Epoch string
	// Term is the election term that the previous run saved on disk.
	Term uint64
	// Clock is the node's clock for commands, which the core of roll-outs shares. If it is nil, the Core creates one.
	Clock *hlc.Clock
	// Instances lists the nodes of supvisors_list in their configured order, including the local node.
	Instances []Identity
	// Members lists the stored members of a cluster formed by "cluster init", oldest first. It includes the local node,
	// and omits removed and revoked nodes. It is nil in other clusters.
	Members []Identity
	// Core is the core_identifiers option as written. Its entries are identifiers, nicks or stereotypes.
	Core []string

	Sync        SyncOptions
	SyncTimeout time.Duration
	// InactivityTicks is the number of local ticks for which a peer may stay silent while gossip still sees it.
	// Values below 2 count as 2.
	InactivityTicks int
	AutoFence       bool
	Failure         rules.FailureStrategy
	Starting        rules.StartingStrategy
	Conciliation    rules.ConciliationStrategy
	Discovery       bool
	// Strict makes the Core isolate peers whose strategies differ from the local ones. Otherwise the difference
	// is only logged.
	Strict bool
	// WaitExitLimit is the timeout for the exit of a wait_exit program. Zero means no timeout, as in Supvisors.
	WaitExitLimit time.Duration
	// LockLimit is how long an automatic stop waits for an application's update lock. Zero means no timeout.
	LockLimit time.Duration
	// LeaseDuration is how long an exclusive process may keep running after its node has lost contact with the cluster.
	LeaseDuration time.Duration
	// BatchThreshold is the number of processes or node pairs in the cluster above which routine events are batched.
	// Zero selects the default of 400.
	BatchThreshold int
	Rules          *rules.Set // Rules is nil if there is no rules file.
	Processes      []ProcessInfo
	// Frozen holds the records from the last SaveFrozen effect of the previous run.
	Frozen []Frozen
	// Assignments comes from the last SaveAssignments effect of the previous run.
	Assignments []NodeAssignment
	// RestoresState is the option restore_state, with which SaveRecords has all records.
	RestoresState bool
	// SavesStops makes SaveRecords have the stops even without RestoresState. The driver must pass them on only to the
	// successor of a killed daemon.
	SavesStops bool
	// HoldsStopOfAll and FollowsKill are the first values of those Modes.
	HoldsStopOfAll, FollowsKill bool
	// Records comes from the last SaveRecords effect of the previous run.
	Records StoredRecords
	// LocalStarts holds the extra arguments of the processes whose start the process manager has recorded. The data
	// that releases up to 0.5 have stored lists managed processes too.
	LocalStarts map[process.Namespec]string
	// Programs lists the replicated programs of the local node.
	Programs []process.ReplicatedProgram
	// Settings is the file from the last SaveSettings effect of the previous run.
	Settings settings.File
	// WithholdsSecrets is true if the driver cannot send the secrets of apps to the peers confidentially.
	WithholdsSecrets bool
	// IsStandalone is true for a daemon without a cluster, which uses a Core with one node for its replicas.
	IsStandalone bool
}

// Core is the state machine of one node. It holds that node's picture of the cluster and the jobs that the node
// is running. A Core is not safe for concurrent use: one goroutine owns it, and other goroutines read a [View].
//
// The following invariants hold between two calls of Step:
//
//   - nodes and byID contain the same nodes, including self. apps and byApp contain the same applications.
//   - Every application has at least one process, and at least one node reports each process.
//   - No job or loss refers to a removed process, application or node, so the state can always be saved.
//   - Every change of the local Report is published as a Share effect with the next value of seq.
//   - Data that has been handed out in a View, a Report or a Delta is never modified, only replaced.
//   - Code that changes a node, process or application calls the matching touch method, which discards its
//     cached view.
//   - Derived state is up to date unless isBatching is true.
type Core struct {
	cfg Config
	now time.Time
	// start is when the node last entered the state OFF. Synchronization timeouts count from this time.
	start time.Time
	// resumedAt is when the local node last continued after being suspended.
	resumedAt time.Time
	// wall is the wall clock of the last local tick, in seconds since the Unix epoch.
	wall float64
	// lastTickAt is when the last local tick arrived. It is zero before the first tick.
	lastTickAt time.Time

	nodeTable
	// suspendReason says why a name conflict keeps the local node out of the cluster. It is normally empty.
	suspendReason string
	// isClone is true while another running host owns the name of the local node. It is not saved, because gossip
	// repeats NameTaken after an upgrade in place.
	isClone bool
	apps    []*application // apps is sorted by name.
	byApp   map[string]*application
	seq     uint64
	// sharedModes is the value of the local Modes that was last published to the peers.
	sharedModes Modes
	// observationsDueAt is when the node publishes the Modes that it is holding back, or zero. See sharemodes.go.
	observationsDueAt time.Time

	starter starter
	stopper stopper
	// dependents lists the processes that have a dependency on any node, sorted by name.
	dependents []*proc
	// onPlaced, if not nil, is called with the outcome of each placement. Only predictions set it.
	onPlaced func(t *ticket, rejected rejections)
	// isPrediction is true for a copy that a prediction uses. Its peers never answer, so they count as agreeing.
	isPrediction bool
	// leaseVoters comes from the last LocalVoters event. Views share it, so it is never modified.
	leaseVoters []string
	failures    failureHandler
	lost        []loss
	// conciliated lists the conflicts that the last automatic conciliation handled.
	conciliated   []*proc
	conciliatedAt time.Time
	// overlaps lists the processes whose overlapSince field is set.
	overlaps []*proc
	pending  []pendingRequest
	// delayedRestarts lists the restarts whose replicas wait for steps. See replica_steps.go.
	delayedRestarts []*delayedRestart
	// followDeadline limits how long the Master waits for the other nodes to follow a cluster restart or
	// shutdown.
	followDeadline time.Time
	// hasDueProcesses is false if no process is due. See downtime.go.
	hasDueProcesses bool
	awaitedSteps    awaitedSteps
	// groupStops holds, by group, how long the local node waits for the next call of an update. See groupupdates.go.
	groupStops  map[string]time.Time
	spreadStops map[string]spreadStop
	// pendingEnd, if not nil, is emitted as the last effect of the current Step.
	pendingEnd *End
	// facts is the recent history of the cluster, which Views expose as View.Facts.
	facts []Fact
	// recordedMaster and recordedState are the Master and the cluster state that were last recorded in facts.
	recordedMaster string
	recordedState  State
	// factCount is the number of facts recorded in this run.
	factCount uint64

	// batchBegin is when the current or the next batch begins. See batch.go.
	batchBegin time.Time
	// isBatching is true while events have been applied whose reconciliation is postponed. See batch.go.
	isBatching bool
	// staleApps lists the applications whose state must be refreshed when the current batch ends.
	staleApps []*application

	// mismatches holds the differences that reconcileLocalProcesses found in its previous run.
	mismatches map[process.Namespec]string

	// failingOver lists the failed processes that the Master may have to move to another node.
	failingOver []*proc

	python  pythonNodes
	records recordSet
	// assignments holds the nodes that the cluster has assigned with @ and #. See assignments.go.
	assignments           map[process.Namespec]NodeAssignment
	hasUnsavedAssignments bool
	// rollingOut is the set of processes from the last LocalRollouts event. Views share it, so it is never
	// modified.
	rollingOut processSet
	// participants comes from the last LocalRollouts event. Clones of the Core share it, so it is never modified.
	participants    map[string][]string
	missingRequests []*missingRequest

	// The components have their own state. See components.go.
	election election
	freezer  freezer
	replicas replicaScheduler
	settings settingsStore

	effects []Effect
}

// New returns the Core of a node that knows no peers yet. The first event must be a LocalTick.
func New(now time.Time, cfg Config) *Core {
	cfg.Clock = cmp.Or(cfg.Clock, new(hlc.Clock))
	c := &Core{cfg: cfg, now: now, start: now, byApp: map[string]*application{}, groupStops: map[string]time.Time{}}
	c.assignments = map[process.Namespec]NodeAssignment{}
	c.spreadStops = map[string]spreadStop{}
	c.initComponents()
	for _, id := range cfg.Instances {
		c.addNode(id)
	}
	c.self = c.byID[cfg.Self]
	if c.self == nil {
		panic(fmt.Sprintf("cluster: the local node %s is missing from the list of nodes", cfg.Self))
	}
	c.freezer.load(cfg.Frozen)
	c.self.hasReported = true
	c.self.epoch = cfg.Epoch
	c.self.coreIdentifiers = append([]string{}, cfg.Core...)
	m := &c.self.modes
	m.Term = cfg.Term
	m.Protocol = CurrentProtocol
	m.Discovery = cfg.Discovery
	m.HoldsStopOfAll = cfg.HoldsStopOfAll
	m.FollowsKill = cfg.FollowsKill
	m.Instances = make(map[string]InstanceState, len(c.nodes))
	for _, n := range c.nodes {
		m.Instances[n.id.Identifier] = InstanceStopped
	}
	c.setMembers(cfg.Members)
	c.settings.load(cfg.Settings)
	for _, offer := range cfg.Programs {
		c.replicas.storeOffer(c.self, offer)
	}
	for i := range cfg.Processes {
		c.storeProcess(c.self, &cfg.Processes[i])
	}
	c.loadRecords()
	c.loadAssignments()
	c.sharedModes = *m
	c.recordedMaster = m.Master
	c.recordedState = m.State
	return c
}

// Step applies one event and returns the effects that the caller must carry out, in order. The caller owns the
// returned slice. If NeedsTimer(ev) is true, the caller must pass a Timer event first.
func (c *Core) Step(now time.Time, ev Event) []Effect {
	c.advanceClock(now)
	if !c.isBatching && c.hasManyReplicas() {
		c.batchBegin = c.now
	}
	c.isBatching = now.Before(c.batchEnd()) && c.isBatchable(ev)
	version := c.topologyVersion
	c.apply(ev)
	if !c.isBatching && !c.isQuietTick(ev, version) {
		c.reconcile()
	}
	// End comes last, so that the updates for peers and the replies to clients are sent before the node exits.
	if c.pendingEnd != nil {
		c.emit(*c.pendingEnd)
		c.pendingEnd = nil
	}
	// The first Step also returns the effects that New produced.
	effects := c.effects
	c.effects = nil
	return effects
}

// isQuietTick reports whether ev is a tick that has left nothing to reconcile. versionBefore is the version that the
// topology had before ev was applied.
func (c *Core) isQuietTick(ev Event, versionBefore uint64) bool {
	return isTick(ev) && c.topologyVersion == versionBefore && c.isIdle() && !c.replicas.hasWork()
}

func isTick(ev Event) bool {
	switch ev := ev.(type) {
	case LocalTick:
		return true
	case PeerDelta:
		return ev.Delta.Tick != nil
	}
	return false
}

// isIdle reports whether a tick can skip reconciliation: the cluster is working, all nodes agree on the
// topology, and no job, failure, request, update or drain is pending.
func (c *Core) isIdle() bool {
	if c.state() != Operation && c.state() != Distribution {
		return false
	}
	if !c.election.isTopologyAgreed() || c.hasJobs() {
		return false
	}
	backlog := len(c.lost) + len(c.starter.jobs) + len(c.starter.recent) + len(c.failures.open) + len(c.pending) +
		len(c.missingRequests)
	hasPendingWork := backlog > 0 || len(c.sharedModes.Updating) > 0 || !c.observationsDueAt.IsZero()
	isDraining := func(n *node) bool { return n.availability == Draining }
	return !hasPendingWork && !slices.ContainsFunc(c.runningNodes(), isDraining)
}

// advanceClock sets the current time. Step runs at least once per tick, so a gap of two ticks or more means
// that the local node was suspended. Responses could not arrive during the gap, so deadlines are extended by
// its length.
func (c *Core) advanceClock(now time.Time) {
	pause := now.Sub(c.now)
	c.now = now
	if pause < 2*tickPeriod {
		return
	}
	c.log(Warn, "the daemon was paused for %s, so the cluster's timeouts are extended", pause.Round(time.Second))
	c.resumedAt = now
	c.election.extendTimeout(pause)
	c.eachDelivery(func(d *delivery) {
		if !d.deadline.IsZero() {
			d.deadline = d.deadline.Add(pause)
		}
	})
	for _, n := range c.nodes {
		n.handshakeDeadline = n.handshakeDeadline.Add(pause)
		n.deafDeadline = time.Time{}
	}
}

func (c *Core) apply(ev Event) {
	switch ev := ev.(type) {
	case LocalTick:
		c.handleLocalTick(ev.Tick)
	case Timer:
	case PeerJoined:
		c.handlePeerJoined(ev)
	case PeerVersion:
		c.handlePeerVersion(ev)
	case PythonPeers:
		c.handlePythonPeers(ev)
	case PeerLeft:
		c.handlePeerLeft(ev)
	case PeerSuspected:
		c.handlePeerSuspected(ev)
	case PeerLinkCut:
		c.handlePeerLinkCut(ev)
	case PeerUnresponsive:
		c.handlePeerUnresponsive(ev)
	case NameTaken:
		c.handleNameTaken(ev)
	case PeerReport:
		c.handlePeerReport(&ev.Report)
	case PeerDelta:
		c.handlePeerDelta(ev)
	case LocalProcess:
		c.handleLocalProcess(ev.Info)
	case LocalProcesses:
		c.reconcileLocalProcesses(ev)
	case LocalRemoved:
		c.handleLocalRemoved(ev.Namespec)
	case LocalStop:
		c.handleLocalStop(ev)
	case LocalStopOfAll:
		c.self.modes.HoldsStopOfAll = ev.Holds
		c.self.noteStopOfAll(c.now)
	case LocalGroupStop:
		c.handleLocalGroupStop(ev.Group)
	case LocalSpreadStop:
		c.handleLocalSpreadStop(ev.Group)
	case LocalGroupUpdate:
		c.handleLocalGroupUpdate(ev)
	case LocalLocks:
		c.handleLocalLocks(ev.Applications)
	case LocalRules:
		c.reloadRules(ev.Rules)
	case LocalMembers:
		c.setMembers(ev.Nodes)
	case LocalRevoked:
		c.handleRevoked(ev.Nodes)
	case LocalRefused:
		c.setDownReason(c.self, DownReason{Kind: WasRefused, Reason: ev.Reason})
	case LocalDistrust:
		c.settings.setDistrust(ev.On)
	case LocalProgram:
		c.replicas.handleLocalProgram(ev.Program)
	case LocalProgramRemoved:
		c.replicas.handleLocalProgramRemoved(ev.Name)
	case LocalBatchWanted:
		c.replicas.beginBatch(ev)
	case ReplicaChecked:
		c.replicas.handleReplicaChecked(ev)
	case LocalBatchEnded:
		c.replicas.endBatch(ev.ID)
	case LocalReplicaPlans:
		c.replicas.setPlans(ev.Plans)
	case LocalErasure:
		c.settings.eraseSecrets(ev.Except)
	case LocalSecrecy:
		c.cfg.WithholdsSecrets = ev.WithholdsSecrets
	case LocalIngress:
		c.replicas.handleLocalIngress(ev.Report)
	case LocalDataMark:
		c.replicas.handleLocalDataMark(ev)
	case LocalAppSummary:
		c.settings.setAppSummary(ev.AppSummary.ForRelease07())
	case SettingsSaved:
		c.settings.handleSaved(ev)
	case LocalRollouts:
		c.rollingOut = parseProcessSet(ev.Scope)
		c.participants = ev.Participants
	case LocalVoters:
		c.leaseVoters = ev.Nicks
	case LocalAvailability:
		c.setLocalAvailability(ev.Availability)
	case LocalShutdown:
		c.handleLocalShutdown(ev.Shutdown)
	case LocalKeepUnmovable:
		c.setLocalDrain(ev)
	case LocalStereotypes:
		c.setLocalStereotypes(ev.Extra)
	case ClientRequest:
		c.handleRequest(ev)
	case Cancel:
		c.cancelRequest(ev.ID)
	case OrderFailed:
		c.handleOrderFailed(ev)
	case OrderReceived:
		if c.suspendReason != "" {
			c.emit(Refuse{ID: ev.ID, Reason: "this instance does not participate in the cluster: " + c.suspendReason})
			return
		}
		c.handleOrderReceived(ev)
	default:
		panic(fmt.Sprintf("cluster: unknown event %T", ev))
	}
}

// Deadline returns the next time at which a Timer event is needed, and false when nothing is timed.
func (c *Core) Deadline() (time.Time, bool) {
	if c.isBatching {
		return c.batchEnd(), true
	}
	var at time.Time
	earlier := func(t time.Time) {
		// Deadlines in the past are skipped. The next event checks them again.
		if t.After(c.now) && (at.IsZero() || t.Before(at)) {
			at = t
		}
	}
	if c.state() == Synchronization || c.state() == Off {
		if c.cfg.Sync[rules.SyncTimeout] {
			earlier(c.start.Add(c.cfg.SyncTimeout))
		}
		earlier(c.start.Add(c.cfg.discoveryWait()))
		if c.cfg.Sync[rules.SyncCore] {
			earlier(c.start.Add(minSynchro))
		}
	}
	for _, n := range c.nodes {
		if n.state == InstanceChecking {
			earlier(n.handshakeDeadline)
		}
		earlier(n.deafDeadline)
	}
	c.eachDelivery(func(d *delivery) { earlier(d.deadline) })
	earlier(c.nextFailover())
	earlier(c.observationsDueAt)
	c.replicas.visitDeadlines(earlier)
	return at, !at.IsZero()
}

// Report returns the full state that the local node publishes to its peers.
func (c *Core) Report() Report {
	r := Report{
		Identity: c.self.id,
		Epoch:    c.cfg.Epoch,
		Seq:      c.seq,
		Options:  c.sharedOptions(),
		Core:     c.self.coreIdentifiers,
		Modes:    c.sharedModes,
		Tick:     c.self.tick,
	}
	for _, app := range c.apps {
		for _, p := range app.procs {
			if info := p.infos[c.self]; info != nil {
				r.Processes = append(r.Processes, *info)
			}
			if c.isSuperseded(p) {
				r.Superseded = append(r.Superseded, p.ns)
			}
		}
	}
	r.Forced = append(r.Forced, c.self.forced...)
	r.Locks = slices.Clone(c.self.locks)
	r.Availability = c.self.availability
	r.Shutdown = c.self.shutdown
	r.KeepUnmovable = c.self.keepsUnmovable
	r.Drain = c.self.drain
	r.Records = c.records.sorted()
	r.Assignments = c.listAssignments()
	r.Replicas = c.replicas.replicaReport(c.self)
	r.Replicas.Settings = c.settings.current.All()
	return r
}

func (c *Core) sharedOptions() SharedOptions {
	return SharedOptions{
		AutoFence:    c.cfg.AutoFence,
		Starting:     c.cfg.Starting.String(),
		Conciliation: c.cfg.Conciliation.String(),
		Failure:      c.cfg.Failure.String(),
	}
}

// share publishes a change of the local Report under the next sequence number.
func (c *Core) share(d Delta) {
	c.seq++
	c.emit(Share{Seq: c.seq, Delta: d})
}

func (c *Core) emit(e Effect) { c.effects = append(c.effects, e) }

func (c *Core) log(level Level, format string, args ...any) {
	c.emit(Log{Level: level, Message: fmt.Sprintf(format, args...)})
}

// handleLocalTick updates the local clocks, runs the periodic checks and publishes the tick. The first tick
// admits the local node to the cluster.
func (c *Core) handleLocalTick(t Tick) {
	c.publishModes()
	c.self.localTick = t
	c.self.setTick(t, c.now, true)
	c.wall = t.Wall
	c.lastTickAt = c.now
	c.admitSelf()
	c.expireSilentPeers()
	c.expireAbsences()
	c.dropFacts()
	c.stopOutdatedRuns()
	c.reviewRecords()
	c.expireGroupStops()
	c.settings.retrySave()
	if t.Counter%ComparePeriod == 0 {
		t.Sum = c.self.tickChecksum()
	}
	c.share(Delta{Tick: &t})
	c.touchNode(c.self)
}

// wallNow returns the local wall clock in seconds: the value of the last tick plus the monotonic time since
// then. It returns 0 before the first tick.
func (c *Core) wallNow() float64 {
	if c.lastTickAt.IsZero() {
		return 0
	}
	return c.wall + seconds(c.now.Sub(c.lastTickAt))
}

func (c *Core) handleLocalProcess(info ProcessInfo) {
	if info.IsReplica {
		c.replicas.completeReplicaStatus(&info)
	}
	c.observeLocalChange(&info)
	c.trackLocalStep(info.Namespec(), &info)
	if !info.State.IsRunning() {
		// Peers must receive the desired state before the stop, or they would briefly report the process as
		// missing.
		c.shareRecords()
	}
	if p := c.find(info.Namespec()); p != nil {
		info.Change = p.changeCount()
		if !neverStarted(&info) {
			info.Change++
		}
		if old := p.infos[c.self]; old != nil {
			if info.isSameStart(old) {
				info.ByCluster = old.ByCluster
			}
			info.Stamp = c.stampRun(p, old, &info)
			p.ordered = orderedRun{}
			info.HasCrashed = info.HasCrashed || old.HasCrashed
			if old.State == info.State {
				info.Change = old.Change
			}
		}
	}
	info.HasCrashed = info.HasCrashed || info.crashed()
	sent := info
	c.share(Delta{Process: &sent})
	c.handleProcessChange(c.self, &info)
	if p := c.find(info.Namespec()); p != nil && info.isDown() {
		p.isStoppingForRestart = false
	}
	c.stopOnClone(info.Namespec())
}
