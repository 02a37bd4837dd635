package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
	"github.com/supvisors/supvisors/rules"
)

// View is the cluster as a node sees it at one moment. It is immutable, and shares with the View before it all that did not change.
type View struct {
	Self         *InstanceView
	Instances    []*InstanceView    // in the order of supvisors_list, then of their discovery
	Applications []*ApplicationView // sorted by name
	Starts       int                // processes that this node is about to start, here or elsewhere, or waits for
	Stops        int                // processes that it is about to stop, or waits for
	Facts        []Fact             // the latest ones, oldest first; see News

	rollingOut scope
}

// InstanceView is one node.
type InstanceView struct {
	Identity
	State InstanceState
	Modes Modes
	// Tick is the last tick of the node, TickAt the time of this node when it came, LocalTick the tick of this node before that.
	Tick      Tick
	TickAt    time.Time
	LocalTick Tick
	Locks     []string // applications that hold an update lock there
	Standing  Standing
	Ending    *Ending // how it ends or has ended, as it said itself; nil for a node that goes on, and after a loss
	Absence   Absence
	Spares    bool   // a user drains it, see LocalSpares
	Drain     *Drain // nil without Spares, and from a node of an older release
	Trouble   string // why it has no vote in elections: it is not heard, or does not hear the others
	Rival     string // the node whose nick it has, which is why it takes no part; "" for none
	Differs   string // what is configured otherwise there, where that is tolerated
	Load      int    // expected load of what is up there, in percent
	Failure   bool   // a process has ended there unexpectedly
}

// ApplicationView is one application with its processes, sorted by name.
type ApplicationView struct {
	Name         string
	Rules        rules.Application
	Identifiers  []string // the identifiers rule with # applied
	State        ApplicationState
	Major, Minor bool
	Processes    []*ProcessView
}

// ProcessView is one process of the cluster.
type ProcessView struct {
	Namespec process.Namespec
	Rules    rules.Program
	// Identifiers is the identifiers rule with the # and @ assignments applied.
	Identifiers []string
	State       process.State // the real state
	Shown       process.State // the state to show: the forced one when there is one
	Reason      string        // why the state is forced, in Supvisors' words, or why the process is frozen
	Detail      string        // what is known beyond them
	Forced      float64       // when it was, in seconds since the Epoch; 0 when it is not
	Expected    bool
	Heard       time.Time // when it was last heard of
	ExtraArgs   string
	Running     []string // identifiers of the nodes where it is up
	Infos       []ProcessAt

	// Duplicates has the identifiers of the nodes with a live copy, if a process under QUORUM is known to have several.
	Duplicates []string

	// Desired is true if the process should run, by the rules or because it was started. It is false for unmanaged
	// processes, scheduled jobs, finished tasks and disabled programs.
	Desired bool
	// StoppedByUser is true if a user has stopped the managed process or its application.
	StoppedByUser bool

	deferred bool // see IntentDeferred
	blocks   bool // the later processes of the start sequence have to wait for it
	runsOnce bool // see proc.runsOnce
}

// Explanation returns why the state to show was forced, with what is known beyond that.
func (p *ProcessView) Explanation() string { return explanation(p.Reason, p.Detail) }

// ProcessAt is what one node says about a process.
type ProcessAt struct {
	Identifier string
	Info       *ProcessInfo
}

// touchNode, touchProcess and touchApplication mark what the next View must show anew.
func (c *Core) touchNode(n *node)               { n.view = nil }
func (c *Core) touchApplication(a *application) { a.view = nil }
func (c *Core) touchProcess(p *proc)            { p.view, p.app.view = nil, nil }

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
		rollingOut:   c.rollingOut,
	}
	for i, n := range c.nodes {
		if n.view == nil {
			n.view = n.show()
		}
		v.Instances[i] = n.view
	}
	v.Self = c.self.view
	for i, app := range c.apps {
		if app.view == nil {
			app.view = c.showApplication(app)
		}
		v.Applications[i] = app.view
	}
	return v
}

func (n *node) show() *InstanceView {
	n.ownsInstances = false
	rival := ""
	if n.rival != nil {
		rival = n.rival.id.Identifier
	}
	return &InstanceView{
		Identity:  n.id,
		State:     n.state,
		Rival:     rival,
		Modes:     n.modes,
		Tick:      n.tick,
		TickAt:    n.tickAt,
		LocalTick: n.localTick,
		Locks:     n.locks,
		Standing:  n.standing,
		Ending:    n.ending,
		Spares:    n.spares,
		Drain:     n.drain,
		Absence:   n.absence,
		Trouble:   n.trouble,
		Differs:   n.differs,
		Load:      n.load,
		Failure:   n.state == InstanceRunning && n.crashes > 0,
	}
}

func (c *Core) showApplication(a *application) *ApplicationView {
	v := &ApplicationView{
		Name:        a.name,
		Rules:       a.rules,
		Identifiers: a.rules.Identifiers.Names,
		State:       a.state,
		Major:       a.major,
		Minor:       a.minor,
		Processes:   make([]*ProcessView, len(a.procs)),
	}
	switch ids := a.rules.Identifiers; {
	case ids.Hash:
		v.Identifiers = []string{}
		for _, n := range c.applicationNodes(a) {
			name := n.id.Identifier
			if slices.Contains(ids.Names, n.id.Nick) { // Supvisors repeats what is written
				name = n.id.Nick
			}
			v.Identifiers = append(v.Identifiers, name)
		}
	case ids.All:
		v.Identifiers = []string{"*"}
	}
	for i, p := range a.procs {
		if p.view == nil {
			p.view = c.showProcess(p)
		}
		v.Processes[i] = p.view
	}
	return v
}

func (c *Core) showProcess(p *proc) *ProcessView {
	v := &ProcessView{
		Namespec:  p.ns,
		Rules:     p.rules,
		State:     p.state,
		Shown:     p.shown(),
		Expected:  p.expected,
		Heard:     p.heard,
		ExtraArgs: p.args,
		Running:   make([]string, len(p.running)),
		Infos:     make([]ProcessAt, 0, len(p.infos)),
	}
	v.Duplicates = each(p.duplicates, nameOf)
	intent := c.intentOf(p)
	v.Desired = c.isDesired(p)
	v.StoppedByUser = intent == IntentStop
	v.deferred, v.blocks = intent == IntentDeferred, c.blocksSequence(p)
	v.runsOnce = p.runsOnce()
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
	for _, n := range c.nodes { // which are sorted by rank
		if info := p.infos[n]; info != nil {
			v.Infos = append(v.Infos, ProcessAt{Identifier: n.id.Identifier, Info: info})
		}
	}
	return v
}

// At returns what a node says about the process, nil when it says nothing.
func (p *ProcessView) At(identifier string) *ProcessInfo {
	for _, at := range p.Infos {
		if at.Identifier == identifier {
			return at.Info
		}
	}
	return nil
}

// Status returns how others that need it see a process. One that no node can take is FATAL.
func (p *ProcessView) Status() needs.Status {
	s := needs.Status{State: p.Shown, Expected: p.Expected}
	for _, at := range p.Infos {
		s.Returns = s.Returns || at.Info.Returns
		if at.Info.State == p.State {
			s.Culprit = cmp.Or(s.Culprit, at.Info.Culprit)
		}
	}
	return s
}

// AddMissing adds what is missing of those processes that a need means and this node has not; false when there are none.
func (v *View) AddMissing(missing *needs.Missing, need process.Need) (known bool) {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if len(p.Infos) > 0 && need.Means(p.Infos[0].Info.Program, p.Namespec) && p.At(v.Self.Identifier) == nil {
				known = true
				missing.Add(p.Namespec.String(), need.Exited, p.Status())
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

// Elsewhere returns another node on which a managed process is up, "" for none. A second copy on this node would be a conflict.
func (v *View) Elsewhere(ns process.Namespec) string {
	p := v.Process(ns)
	if p == nil || !v.Application(ns.Group).Rules.Managed {
		return ""
	}
	i := slices.IndexFunc(p.Running, func(identifier string) bool { return identifier != v.Self.Identifier })
	if i < 0 {
		return ""
	}
	return p.Running[i]
}

// Instance returns a node by its identifier, nil when it is unknown.
func (v *View) Instance(identifier string) *InstanceView {
	for _, n := range v.Instances {
		if n.Identifier == identifier {
			return n
		}
	}
	return nil
}

// Resolve returns the nodes that an identifier, a nick or a stereotype names; none when it is unknown.
func (v *View) Resolve(name string) []*InstanceView {
	if n := v.Instance(name); n != nil {
		return []*InstanceView{n}
	}
	for _, n := range v.Instances {
		if n.Nick == name {
			return []*InstanceView{n}
		}
	}
	var list []*InstanceView
	for _, n := range v.Instances {
		if slices.Contains(n.Stereotypes, name) {
			list = append(list, n)
		}
	}
	return list
}

// EndsFor returns "it is being shut down by alice" while the node ends, else "".
func (n *InstanceView) EndsFor() string {
	switch {
	case n.Ending == nil || n.State != InstanceRunning:
		return ""
	case n.Ending.Restart:
		return "it is being restarted" + byWhom(n.Ending.By)
	}
	return "it is being shut down" + byWhom(n.Ending.By)
}

// Reasons tells why a node takes no part, or has no say in elections, and what is configured otherwise there.
func (n *InstanceView) Reasons() []string {
	return slices.DeleteFunc([]string{cmp.Or(n.Absence.Clause(), n.EndsFor(), n.Trouble), n.Differs},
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

// CheckFromDistribution refuses what Supvisors refuses before applications are known.
func (v *View) CheckFromDistribution() error { return checkState(v.Self.Modes.State, fromDistribution) }

// CheckRequest refuses a request that the cluster would refuse because of its state.
func (v *View) CheckRequest(r Request) error { return checkRequest(v.Self.Modes.State, r) }

// fromDistribution are the states in which applications are known.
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
