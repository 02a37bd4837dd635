package cluster

import (
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// The Core delegates the choice of the Master to an election, partition_policy FREEZE to a freezer, replicas to a
// replicaScheduler, and their settings to a settingsStore. Apart from the configuration and the nodeTable, these
// components see the Core only through the interfaces in this file.

// currentStep provides the time of the running Step, and collects its effects.
type currentStep interface {
	currentTime() time.Time
	emit(e Effect)
	log(level Level, format string, args ...any)
	share(d Delta)
}

// electionCore is the part of the Core that the election uses.
type electionCore interface {
	currentStep
	handOverJobs(isAll bool)
	setProblem(n *node, reason string)
}

// replicaSupport is the part of the replicaScheduler that the election uses.
type replicaSupport interface {
	hasPrograms() bool
}

// freezerCore is the part of the Core that the freezer uses.
type freezerCore interface {
	applications() []*application
	emit(e Effect)
	find(ns process.Namespec) *proc
	touchProcess(p *proc)
	wallNow() float64
}

// schedulerCore is the part of the Core that the replicaScheduler uses.
type schedulerCore interface {
	currentStep
	applications() []*application
	find(ns process.Namespec) *proc
	reachesMostVoters() bool
	setLocalDrain(LocalKeepUnmovable)
	handleLocalProcess(info ProcessInfo)
	removeProcess(n *node, ns process.Namespec)
	replicaPartOf(request Request) (ControlReplicas, bool)
	reportedInfo(n *node, ns process.Namespec) *ProcessInfo
	requestWithReplicas(r Request, part ControlReplicas, by caller.Caller) (*replicaRequest, error)
	sendOrder(to *node, o Order)
	touchApplicationNamed(name string)
	touchNode(n *node)
}

// settingsCore is the part of the Core that the settingsStore uses.
type settingsCore interface {
	currentStep
	lastSequence() uint64
	touchNode(n *node)
	wallNow() float64
}

// settingsSubscriber is the part of the replicaScheduler that the settingsStore uses.
type settingsSubscriber interface {
	// touchAll and touchApplications mark programs for review, because their settings have changed.
	touchAll()
	touchApplications(names []string)
	hasPrograms() bool
	offersPrograms() bool
	hasSeenMaster() bool
}

// initComponents creates the empty components of a new Core. They point to the Core, so it must not be copied.
func (c *Core) initComponents() {
	c.nodeTable = nodeTable{byID: map[string]*node{}}
	c.election = election{nodeTable: &c.nodeTable, cfg: &c.cfg, core: c, replicas: &c.replicas}
	c.freezer = freezer{nodeTable: &c.nodeTable, cfg: &c.cfg, core: c}
	c.settings = settingsStore{nodeTable: &c.nodeTable, cfg: &c.cfg, core: c, replicas: &c.replicas}
	c.replicas = newReplicaScheduler(&c.nodeTable, &c.cfg, c, &c.settings)
}

func (c *Core) currentTime() time.Time { return c.now }

// lastSequence returns the sequence number of the last Share effect.
func (c *Core) lastSequence() uint64 { return c.seq }

func (c *Core) applications() []*application { return c.apps }
