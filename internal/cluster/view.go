package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/rules"
)

// View is an immutable snapshot of the cluster as the local node sees it. Unchanged parts are shared with the
// previous View.
type View struct {
	Self         *InstanceView
	Instances    []*InstanceView    // Instances lists the nodes of supvisors_list, then the other nodes.
	Applications []*ApplicationView // Applications is sorted by name.
	Starts       int                // Starts counts the local node's tickets.
	Stops        int                // Stops counts the local node's planned and running stops.
	Facts        []Fact             // Facts is the recent history, oldest first. See UnreadFacts.
	Programs     []*ProgramView     // Programs lists the replicated programs, sorted by group and name.
	// Batches holds the answers to the LocalBatchWanted events, by their IDs.
	Batches  map[uint64]BatchView
	Settings settings.Set // Settings holds the durable part of the desired state.
	Soaks    []Soak       // Soaks lists the soaks for which the restarts of the local node wait.

	// RefusesSettings is true if users cannot change the settings on this node, because it has a login and cannot
	// authenticate its peers.
	RefusesSettings bool
	// MembersKnown is true if Instances has all nodes of the cluster, even those that the local node has never heard
	// from. That is the case with a stored list of members, and with supvisors_list without discovery.
	MembersKnown bool

	index      *nodeIndex
	rollingOut processSet
	localWork  localWork
	// dependents lists the processes that have a dependency on any node.
	dependents []*ProcessView
	// verdicts is nil unless the view comes from WithVerdicts.
	verdicts map[process.Namespec]plan.Verdict
	data     map[string]appData
	// rules and starting determine the rules of an application that has no process.
	rules    *rules.Set
	starting rules.StartingStrategy
}

// InstanceView is the state of one node in a View.
type InstanceView struct {
	Identity
	State InstanceState
	// IsSuspected is true if a RUNNING node has been silent for a few seconds. The node may only be slow, so the flag
	// justifies no start or stop, but requests should prefer other nodes.
	IsSuspected bool
	Modes       Modes
	// Tick is the node's last tick, and TickAt is the local time of its arrival. LocalTick is the local node's
	// own tick at that time.
	Tick      Tick
	TickAt    time.Time
	LocalTick Tick
	// Locks lists the applications that hold an update lock on the node.
	Locks        []string
	Availability Availability
	// Shutdown is the shutdown or restart that the node has announced. It is nil if the node keeps running or
	// was lost unexpectedly.
	Shutdown   *NodeShutdown
	DownReason DownReason
	// AdmittedAt is when the node last became RUNNING for the local node. It may be zero.
	AdmittedAt time.Time
	// Losses has the last few times at which the node was lost while it was not drained, oldest first.
	Losses []time.Time
	// KeepUnmovable is true while a user drains the node. See LocalKeepUnmovable.
	KeepUnmovable bool
	// Drain describes that drain. It is nil if KeepUnmovable is false.
	Drain *Drain
	// Problem says why the node has no vote in elections, for example because it cannot reach some nodes.
	Problem string
	// IsOlder is true if the node is refused because its release is too old. DownReason has the message.
	IsOlder bool
	// NickOwner is the identifier of another node with the same nick, which keeps this node out of the cluster.
	// It is normally empty.
	NickOwner string
	// ConfigMismatch describes the tolerated differences between the node's configuration and the local one.
	ConfigMismatch string
	// Load is the sum of the expected_loading of the processes that are up on the node, in percent.
	Load int
	// Failure is true if a process on the node is FATAL or has exited unexpectedly.
	Failure bool
	// SettingsError says why the node does not store the settings. It is normally empty.
	SettingsError string
	// Ingress is nil if the node has never had a domain.
	Ingress *IngressReport
	// HasReported is false until the node has sent a report.
	HasReported bool
	// run is the epoch of the node's daemon. It is empty if the node is down.
	run string

	// index passes the index of one View on to the next. See Core.indexNodes.
	index *nodeIndex
}

// StartedAt estimates from the ticks when the node's daemon has started, to within a few seconds. An upgrade in place
// is no start.
func (n *InstanceView) StartedAt() time.Time {
	return n.TickAt.Add(-time.Duration(n.Tick.Counter) * tickPeriod)
}

// ApplicationView is one application with its processes, sorted by name.
type ApplicationView struct {
	Name         string
	Rules        rules.Application
	Identifiers  []string // Identifiers is the identifiers rule, with # resolved to a node.
	State        ApplicationState
	Major, Minor bool
	Processes    []*ProcessView

	// description is nil unless the application is managed.
	description *plan.Application
	// upHere lists the processes that are up or restarting on the local node. LocalFailovers runs for each tick of a
	// peer, so it must not visit the others.
	upHere []*ProcessView
}

// ProcessView is one process of the cluster.
type ProcessView struct {
	Namespec process.Namespec
	Rules    rules.Program
	// Identifiers is the identifiers rule with the # and @ assignments applied.
	Identifiers []string
	State       process.State // State is the real state of the process.
	Shown       process.State // Shown is the forced state if there is one, and otherwise equals State.
	Reason      string        // Reason is Supvisors' message for a forced state, or says why the process is frozen.
	Detail      string        // Detail adds information that Reason lacks.
	Forced      float64       // Forced is when the state was forced, in Unix seconds, or 0.
	Expected    bool
	UpdatedAt   time.Time // UpdatedAt is when the state was last reported or forced.
	ExtraArgs   string
	Running     []string // Running lists the identifiers of the nodes on which the process is up.
	Infos       []ProcessAt

	// Duplicates lists the identifiers of the nodes with a live copy, if a process with partition_policy QUORUM
	// is confirmed to have several.
	Duplicates []string

	// Desired is true if the process should run, by the rules or because it was started. It is false for unmanaged
	// processes, scheduled jobs, finished tasks and disabled programs.
	Desired bool
	// StoppedByUser is true if a user has stopped the managed process or its application.
	StoppedByUser bool
	// IsLeftByStopOfAll is true if that stop is a "stop all" that ends with the daemon that received it.
	IsLeftByStopOfAll bool
	// IsReplica is true for a replica. View.Programs has its desired state, and the rules do not apply to it.
	IsReplica bool
	// IsManualTask is true for a manual task that is no replica. See ProgramView.IsManualTask for replicas.
	IsManualTask bool

	// description is nil unless the process is managed.
	description *plan.Process
	isDone      bool  // isDone is true for a wait_exit program that has finished for the cluster.
	runsOnce    bool  // runsOnce is true for a manual task that no roll-out may start.
	isStranded  bool  // See IsStranded.
	lastStop    int64 // See Record.LastStop.
	// hasRecordedSuccess is the value of Record.HasSucceeded.
	hasRecordedSuccess bool
	// isNoJob is true if no node has a schedule for the process. It saves RunsOnSchedule a visit of all nodes.
	isNoJob bool

	// index describes the nodes at the time when Infos was built. It is nil in a view that does not come from a Core.
	index *nodeIndex
}

// Explanation returns Reason and Detail as one message.
func (p *ProcessView) Explanation() string { return joinExplanation(p.Reason, p.Detail) }

// ProcessAt is the status of a process on one node.
type ProcessAt struct {
	Identifier string
	Info       *ProcessInfo
}

// touchNode, touchProcess and touchApplication discard a cached view, so that the next View rebuilds it.
func (c *Core) touchNode(n *node) { n.view = nil }

func (c *Core) touchApplication(a *application) {
	a.view = nil
	a.description = nil
}

func (c *Core) touchProcess(p *proc) {
	p.view = nil
	p.description = nil
	c.touchApplication(p.app)
}

func (c *Core) touchProcesses(a *application) {
	for _, p := range a.procs {
		c.touchProcess(p)
	}
}

// View returns the cluster as it is after the last Step.
func (c *Core) View() *View {
	v := &View{
		Instances:    make([]*InstanceView, len(c.nodes)),
		Applications: make([]*ApplicationView, len(c.apps)),
		Starts:       c.starter.size(),
		Stops:        c.stopper.size(),
		Facts:        c.facts,
		Programs:     c.replicas.programViews(),
		Batches:      c.replicas.batchViews(),
		Soaks:        c.replicas.soakViews(),
		Settings:     c.settings.current,
		MembersKnown: c.cfg.knowsMembers(),
		rollingOut:   c.rollingOut,
		localWork:    c.describeLocalWork(),
		data:         c.replicas.dataViews(),
		rules:        c.cfg.Rules,
		starting:     c.cfg.Starting,
	}
	v.index = c.indexNodes()
	for i, n := range c.nodes {
		if n.view == nil {
			n.view = n.buildView()
			n.view.index = v.index
		}
		v.Instances[i] = n.view
	}
	v.Self = c.self.view
	v.RefusesSettings = c.settings.refusesSettings()
	for i, app := range c.apps {
		if app.view == nil {
			app.view = c.buildApplicationView(app, v.index)
		}
		v.Applications[i] = app.view
	}
	v.dependents = mapSlice(c.dependents, func(p *proc) *ProcessView { return p.view })
	return v
}

func (n *node) buildView() *InstanceView {
	n.ownsInstances = false
	nickOwner := ""
	if n.nickOwner != nil {
		nickOwner = n.nickOwner.id.Identifier
	}
	return &InstanceView{
		run:            n.currentRun(),
		Identity:       n.id,
		State:          n.state,
		IsOlder:        n.isOlder(),
		NickOwner:      nickOwner,
		Modes:          n.modes,
		Tick:           n.tick,
		TickAt:         n.tickAt,
		LocalTick:      n.localTick,
		Locks:          n.locks,
		Availability:   n.availability,
		Shutdown:       n.shutdown,
		KeepUnmovable:  n.keepsUnmovable,
		Drain:          n.drain,
		DownReason:     n.downReason,
		IsSuspected:    n.isSuspected && n.state == InstanceRunning,
		AdmittedAt:     n.admittedAt,
		Losses:         n.losses,
		Problem:        n.problem,
		ConfigMismatch: n.configMismatch,
		Load:           n.load,
		Ingress:        n.ingress,
		HasReported:    n.hasReported,
		SettingsError:  n.settings.storeError,
		Failure:        n.state == InstanceRunning && n.crashes > 0,
	}
}

func (c *Core) buildApplicationView(a *application, index *nodeIndex) *ApplicationView {
	v := &ApplicationView{
		Name:        a.name,
		Rules:       a.rules,
		Identifiers: a.rules.Identifiers.Names,
		State:       a.state,
		Major:       a.major,
		Minor:       a.minor,
		Processes:   make([]*ProcessView, len(a.procs)),
	}
	if a.rules.Managed {
		v.description = c.describeApplication(a)
	}
	c.replicas.addFailuresTo(v)
	switch ids := a.rules.Identifiers; {
	case ids.Hash:
		v.Identifiers = []string{}
		for _, n := range c.applicationNodes(a) {
			name := n.id.Identifier
			// Like Supvisors, show the nick if the rule used the nick.
			if slices.Contains(ids.Names, n.id.Nick) {
				name = n.id.Nick
			}
			v.Identifiers = append(v.Identifiers, name)
		}
	case ids.All:
		v.Identifiers = []string{"*"}
	}
	for i, p := range a.procs {
		if p.view == nil {
			p.view = c.buildProcessView(p)
			p.view.index = index
		}
		v.Processes[i] = p.view
		if p.view.At(c.self.id.Identifier).isUpOrRestarting() {
			v.upHere = append(v.upHere, p.view)
		}
	}
	return v
}

func (c *Core) buildProcessView(p *proc) *ProcessView {
	v := &ProcessView{
		Namespec:  p.ns,
		Rules:     p.rules,
		State:     p.state,
		Shown:     p.displayState(),
		Expected:  p.expected,
		UpdatedAt: p.updatedAt,
		ExtraArgs: p.args,
		IsReplica: p.isReplica,
		Running:   make([]string, len(p.running)),
		Infos:     make([]ProcessAt, 0, len(p.infos)),
	}
	v.Duplicates = mapSlice(p.duplicates, identifierOf)
	intent := c.intentOf(p)
	v.StoppedByUser = intent == IntentStop
	v.IsLeftByStopOfAll = v.StoppedByUser && c.findStopRecord(p).StopOfAll != ""
	if p.isManaged() {
		v.description = c.describeProcess(p)
	}
	v.lastStop = c.lastStop(p)
	v.isDone = c.isDone(p)
	v.hasRecordedSuccess = p.isManaged() && c.records.byName[p.ns].HasSucceeded
	v.isNoJob = !p.isJob()
	v.runsOnce = p.runsOnce()
	v.isStranded = c.isStranded(p)
	v.IsManualTask = v.runsOnce && p.isManualTask()
	switch ids := p.rules.Identifiers; {
	case p.assigned != nil:
		v.Identifiers = []string{p.assigned.id.Identifier}
	case ids.At || ids.Hash:
		v.Identifiers = []string{}
	case ids.All:
		v.Identifiers = []string{"*"}
	default:
		v.Identifiers = ids.Names
	}
	if p.forced != nil {
		v.Reason = p.forced.Reason
		v.Detail = p.forced.Detail
		v.Forced = p.forced.Since
	}
	if f := p.frozen; f != nil && f.Ran && p.state.IsStopped() {
		v.Reason = f.reason()
		v.Detail = ""
		v.Forced = f.Since
	}
	for i, n := range p.running {
		v.Running[i] = n.id.Identifier
	}
	// Iterate over c.nodes and not over the map, so that Infos is in configuration order.
	mayBeDisabled := false
	for _, n := range c.nodes {
		if info := p.infos[n]; info != nil {
			v.Infos = append(v.Infos, ProcessAt{Identifier: n.id.Identifier, Info: info})
			mayBeDisabled = mayBeDisabled || info.Disabled
		}
	}
	// This equals c.isDesired(p), which would visit all nodes twice more.
	isDisabled := func() bool { return mayBeDisabled && c.isDisabled(p) }
	v.Desired = intent.wantsRun() && !v.isDone && !isDisabled()
	return v
}

// Status returns the present state of the process in the form of a dependency. [View.DependencyStatus] also considers
// earlier runs.
func (p *ProcessView) Status() dependency.Status {
	s := dependency.Status{State: p.Shown, Expected: p.Expected}
	for _, at := range p.Infos {
		s.WillRestart = s.WillRestart || at.Info.WillRestart
		if at.Info.State == p.State {
			s.BlockedBy = cmp.Or(s.BlockedBy, at.Info.BlockedBy)
		}
	}
	return s
}

// AddMissing checks a dependency against the matching processes that exist only on other nodes, and adds the
// unsatisfied ones to missing. It reports whether any such process exists.
func (v *View) AddMissing(missing *dependency.Missing, need process.Dependency) (known bool) {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			isRemote := len(p.Infos) > 0 && !p.IsReplica && p.At(v.Self.Identifier) == nil
			if isRemote && need.Matches(p.Infos[0].Info.Program, p.Namespec) {
				known = true
				status := v.DependencyStatus(p)
				if need.RestartWith {
					status.Runs = v.RemoteRuns(p)
				}
				missing.Add(p.Namespec.String(), need.Exited, status)
			}
		}
	}
	return known
}

// Application returns an application by name, nil when it is unknown.
func (v *View) Application(name string) *ApplicationView {
	i, ok := slices.BinarySearchFunc(v.Applications, name,
		func(a *ApplicationView, name string) int { return cmp.Compare(a.Name, name) })
	if !ok {
		return nil
	}
	return v.Applications[i]
}

// Process returns a process of an application by name, nil when it is unknown.
func (a *ApplicationView) Process(name string) *ProcessView {
	i, ok := slices.BinarySearchFunc(a.Processes, name, func(p *ProcessView, name string) int {
		return cmp.Compare(p.Namespec.Process, name)
	})
	if !ok {
		return nil
	}
	return a.Processes[i]
}

// Process returns a process by its namespec, nil when it is unknown.
func (v *View) Process(ns process.Namespec) *ProcessView {
	if app := v.Application(ns.Group); app != nil {
		return app.Process(ns.Process)
	}
	return nil
}

// OtherNodeRunning returns the identifier of another node on which a managed process is up, or "". Starting the
// process locally would then cause a conflict.
func (v *View) OtherNodeRunning(ns process.Namespec) string {
	p := v.Process(ns)
	if p == nil || p.IsReplica || !v.Application(ns.Group).Rules.Managed {
		return ""
	}
	i := slices.IndexFunc(p.Running, func(identifier string) bool { return identifier != v.Self.Identifier })
	if i < 0 {
		return ""
	}
	return p.Running[i]
}

// Resolve returns the nodes that an identifier, a nick or a stereotype names, or nil if the name is unknown.
func (v *View) Resolve(name string) []*InstanceView {
	if n := v.Instance(name); n != nil {
		return []*InstanceView{n}
	}
	if nodes := v.InstancesWithNick(name); len(nodes) > 0 {
		return []*InstanceView{nodes[0]}
	}
	var list []*InstanceView
	for _, n := range v.Instances {
		if slices.Contains(n.Stereotypes, name) {
			list = append(list, n)
		}
	}
	return list
}

// ShutdownText returns text such as "it is being shut down by alice" while the node shuts down or restarts, and
// "" otherwise.
func (n *InstanceView) ShutdownText() string {
	switch {
	case n.Shutdown == nil || n.State != InstanceRunning:
		return ""
	case n.Shutdown.Restart:
		return "it is being restarted" + callerSuffix(n.Shutdown.By)
	}
	return "it is being shut down" + callerSuffix(n.Shutdown.By)
}

// Reasons returns messages for users that say why the node is down or has no vote, and how its configuration
// differs.
func (n *InstanceView) Reasons() []string {
	return slices.DeleteFunc([]string{cmp.Or(n.DownReason.Clause(), n.ShutdownText(), n.Problem), n.ConfigMismatch},
		func(reason string) bool { return reason == "" })
}

// Master returns the Master, nil when there is none.
func (v *View) Master() *InstanceView { return v.Instance(v.Self.Modes.Master) }

// Conflicts returns the processes that must run once and are up on more than one node.
func (v *View) Conflicts() []*ProcessView {
	var list []*ProcessView
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if app.InConflict(p) {
				list = append(list, p)
			}
		}
	}
	return list
}

// CheckFromDistribution returns Supvisors' state error unless the cluster has reached DISTRIBUTION, from which
// point the applications are known.
func (v *View) CheckFromDistribution() error { return checkState(v.Self.Modes.State, fromDistribution) }

// CheckRequest returns an error if the current cluster state does not allow the request.
func (v *View) CheckRequest(r Request) error {
	return checkRequest(v.Self.Modes.State, v.EffectiveState(), r)
}

// EffectiveState returns the state that decides which requests the local node accepts. See effectiveState.
func (v *View) EffectiveState() State {
	if master := v.Master(); master != nil {
		return effectiveState(&v.Self.Modes, &master.Modes)
	}
	return v.Self.Modes.State
}

// fromDistribution lists the cluster states in which the applications are known.
var fromDistribution = []State{Distribution, Operation, Conciliation, Restarting, ShuttingDown}

func checkState(state State, wanted []State) error {
	if slices.Contains(wanted, state) {
		return nil
	}
	names := make([]string, len(wanted))
	for i, s := range wanted {
		names[i] = "'" + s.String() + "'"
	}
	return fault(BadState, "invalid Supvisors state=%s - state expected in [%s]", state, strings.Join(names, ", "))
}
