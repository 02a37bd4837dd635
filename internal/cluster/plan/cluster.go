package plan

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Cluster is the input of [Decide].
type Cluster struct {
	// Nodes holds each member once, whether it is up or not.
	Nodes []Node
	// Applications holds each application once. Its order only breaks ties between equal values of start_sequence.
	Applications []Application
	// IsElecting is true while the nodes have no Master that may begin new work.
	IsElecting bool
	// IsSettled is true if the connected nodes agree on which nodes are lost. Until then, the local node cannot know
	// on which side of a network partition it is.
	IsSettled bool
	// HasMajority is true if enough voters are connected to grant a lease.
	HasMajority bool
}

// Node is one member of the cluster.
type Node struct {
	// ID is the identifier by which the other types refer to the node.
	ID   string
	Nick string
	// Host is equal for the nodes on one machine.
	Host string
	// IsUp is true if the node is connected. IsAvailable is true if it also accepts new processes, so it implies IsUp.
	IsUp, IsAvailable bool
	// ReplacedSteps lists the steps that have succeeded on the node since it started, and are missing from
	// Process.SucceededOn because an update has replaced them.
	ReplacedSteps []process.Namespec
}

// Application is a group of processes.
type Application struct {
	Name string
	// IsManaged is true if a rules file mentions the application. Users can start the others through the cluster too.
	IsManaged bool
	// Sequence is the start_sequence of the application. It is 0 if only users start the application.
	Sequence     int
	Distribution rules.Distribution
	// Processes is sorted by name, because indexOf searches it by bisection.
	Processes []*Process
	// Tickets has at most one element for each process. A ticket for a process that Processes lacks is ignored.
	Tickets []Ticket
	// Tried lists the processes that the present tickets have already waited for, or have caused to run. The tickets
	// neither wait for these processes nor run them again, which prevents loops.
	Tried []process.Namespec
	// FailedAttempts takes the place of Tried for host steps, which the same tickets may need on several nodes. It lists
	// the attempts that have ended without success since the present tickets were issued.
	FailedAttempts []Attempt

	// IsStopping is true while any node stops processes of the application.
	IsStopping bool
	// IsLocked is true while the application holds an update lock, which delays the stop of a restart.
	IsLocked bool
	// AwaitsStrategy is true if a failure strategy has yet to stop or restart the whole application.
	AwaitsStrategy bool
	// IsUpdating is true while a node replaces processes of the application.
	IsUpdating bool
	// IsRollingOut is true while a roll-out decides what runs.
	IsRollingOut bool
}

// An Attempt is one try to run a host step on the node with the ID Node.
type Attempt struct {
	Step process.Namespec
	Node string
}

func (a *Application) staysTogether() bool  { return a.Distribution != rules.AllInstances }
func (a *Application) staysOnOneNode() bool { return a.Distribution == rules.SingleInstance }

// hasStartSequence reports whether the cluster starts the application by itself, which makes its steps safe to repeat.
func (a *Application) hasStartSequence() bool { return a.Sequence > 0 }

func (a *Application) hasTried(p *Process) bool { return slices.Contains(a.Tried, p.Name) }

// Process holds the rules and the state of one process.
type Process struct {
	Name process.Namespec
	// Sequence is the start_sequence of the process. It is 0 for a process outside the sequence.
	Sequence int
	IsStep   bool
	// Scope is the step_scope of a step.
	Scope rules.StepScope
	// HoldsUp is true if the later processes must not start without this one: it is required, and its
	// starting_failure_strategy is not CONTINUE. The comments in this package call such a process required.
	HoldsUp bool
	// StopsAllOnFailedStart and StopsAllOnFailure stand for the strategies STOP and STOP_APPLICATION.
	StopsAllOnFailedStart, StopsAllOnFailure bool
	// NeedsLease stands for the partition policy QUORUM.
	NeedsLease bool
	// IsScheduled is true for a program with a schedule, which has no desired state.
	IsScheduled bool
	// IsManualTask is true for a program that must run only when a user asks for it.
	IsManualTask bool
	// Nodes lists the nodes that the rules allow, and on which the program is enabled. They may be down.
	Nodes []string
	// IsDisabled is true if Nodes is empty because a user has disabled the program.
	IsDisabled bool

	Want  Want
	Phase Phase
	// Shown is the state that users see.
	Shown process.State
	// IsDone is true for a wait_exit program whose last run has succeeded, even if its node has restarted since.
	IsDone bool
	// OwesRun is true for a step that a user's restart has asked for, and that has not run since.
	OwesRun bool
	// IsGivenUp is true if the cluster has tried to start the process since its last run, and has not found a node.
	IsGivenUp bool
	// WasAwaitingStart is true if the node of the last run ended between a user's stop and start, as in a restart.
	WasAwaitingStart bool
	// IsFrozen is true if a lost node may still run the process, and its partition policy is FREEZE.
	IsFrozen bool
	// HasLeftover is true if a node is still stopping a copy that has outlived a killed daemon. Phase ignores that copy.
	HasLeftover bool
	// WaitsForOthers is true if a starting process waits for a dependency, a lease or an address.
	WaitsForOthers bool
	// UpOn lists the nodes on which the process is starting or running.
	UpOn []string
	// RanOn lists the nodes on which the process has run since they started. For a step, SucceededOn and FailedOn
	// list those on which its last run has had that result.
	RanOn, SucceededOn, FailedOn []string
	// LastNode is the node of the last run, and StartedAt is when that run began, in seconds since the Unix epoch.
	LastNode  string
	StartedAt float64
}

// Want is the desired state of a process.
type Want int

// The values of Want.
const (
	WantNothing  Want = iota // Neither the rules nor a user have asked for the process.
	WantRun                  // The process should run.
	WantDeferred             // The process should start as soon as the required processes before it are ready.
	WantStop                 // A user has stopped the process.
	WantPause                // A client has stopped the whole group, which may be the first call of an update.
	WantFinished             // The process has done its work.
)

// Phase says what a process is doing, or how its last run has ended.
type Phase int

// The values of Phase.
const (
	PhaseUnstarted  Phase = iota // No node knows of a run.
	PhaseStarting                // The process is STARTING or in BACKOFF.
	PhaseRunning                 // The process is RUNNING.
	PhaseStopping                // The process is STOPPING.
	PhaseRestarting              // The process is down, and its node will start it again.
	PhaseExited                  // The process has exited as expected.
	PhaseFailed                  // The process has failed through its own fault.
	PhaseLost                    // The node of the last run was lost or shut down.
	PhaseForgotten               // The node of the last run has restarted since.
	PhaseEvicted                 // A failure strategy, a conciliation or a drain has stopped the process.
	PhaseStopped                 // A user, an update or a roll-out has stopped the process.
)

func (p *Process) isUp() bool { return p.Phase == PhaseStarting || p.Phase == PhaseRunning }

// isInSequence reports whether the process is part of the start sequence of its application.
func (p *Process) isInSequence() bool { return p.Sequence > 0 }

// isOnItsWay reports whether a process is up but not ready: it is starting, or it is a step that has not exited.
func (p *Process) isOnItsWay() bool {
	if p.IsStep {
		return p.isUp()
	}
	return p.Phase == PhaseStarting
}

// isReady reports whether the start sequence may continue after the process: it is a service that is RUNNING, or it
// has finished and no new run of it is deferred.
func (p *Process) isReady() bool {
	if p.isUp() {
		return !p.isOnItsWay()
	}
	return p.HasDoneItsWork() && p.Want != WantDeferred
}

// isActiveService reports whether the process is up or stopping, and is not a job outside the start sequence.
func (p *Process) isActiveService() bool {
	isService := p.isInSequence() || !p.IsScheduled
	isActive := p.isUp() || p.Phase == PhaseStopping
	return isService && isActive
}

// isDesired reports whether the process should run.
func (p *Process) isDesired() bool {
	switch p.Want {
	case WantRun, WantDeferred:
		return !p.IsDone && !p.IsDisabled
	}
	return false
}

// isMissing reports whether the process should run and does not. A step whose new run was deferred counts too.
func (p *Process) isMissing() bool {
	if p.isUp() {
		return false
	}
	return p.isDesired() || p.Want == WantDeferred
}

// hasEndedWithNode reports whether the node of the last run was lost, was shut down or has restarted.
func (p *Process) hasEndedWithNode() bool { return p.Phase == PhaseLost || p.Phase == PhaseForgotten }

// countsAsFailure reports whether the process was lost, or has failed within the start sequence.
func (p *Process) countsAsFailure() bool {
	if p.Phase == PhaseFailed {
		return p.isInSequence()
	}
	return p.Phase == PhaseLost
}

func (p *Process) isStoppedByUser() bool { return p.Want == WantStop || p.Want == WantPause }

func (p *Process) isHostStep() bool { return p.IsStep && p.Scope == rules.HostScope }

// IsPinnedStep reports whether the process is a step without a step_scope that only one node may run.
func (p *Process) IsPinnedStep() bool {
	return p.IsStep && p.Scope == rules.AutoScope && len(p.Nodes) == 1
}

// preparesHosts reports whether the process is a step that the later applications on its hosts need too.
func (p *Process) preparesHosts() bool { return p.isHostStep() || p.IsPinnedStep() }

// LastPosition comes after every start_sequence.
const LastPosition = 1<<31 - 1

// Position returns the place of a start_sequence among automatic starts. Applications and processes without a
// start_sequence come last, because users start them after the sequence has ended.
func Position(sequence int) int {
	if sequence <= 0 {
		return LastPosition
	}
	return sequence
}
