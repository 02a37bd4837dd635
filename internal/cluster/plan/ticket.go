package plan

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// A Ticket says that the start of a process is wanted. It lasts until the process is ready, or until the start has
// failed or was withdrawn. Nodes send tickets to each other, and hand them over in an upgrade.
type Ticket struct {
	Process process.Namespec `json:"process"`
	Kind    Kind             `json:"kind"`
	// Owner is the ID of the node that holds the ticket. The receiver of a ticket fills it in.
	Owner string `json:"-"`
	// Serial orders the starts of whole applications that users have requested from one node.
	Serial int `json:"serial,omitempty"`
	// OnlyOn is the nick of the only node on which the process may start, whatever the rules allow, or "".
	OnlyOn string `json:"only_on,omitempty"`
	// Node is the ID of the node that the owner has chosen for the start, or "".
	Node string `json:"node,omitempty"`

	// IsRepair is true if the process was running before, as in a restart. Some kinds are always repairs.
	IsRepair bool `json:"repair,omitempty"`
	// IsRepeat is true if the process is a step that had succeeded, and no user has asked to run it again. It is also
	// true for every run of a host step that another ticket has asked for.
	IsRepeat bool `json:"repeat,omitempty"`
	// IsResumed is true if the ticket continues a sequence that was begun elsewhere: by a lost node, by a former Master
	// or by an earlier request.
	IsResumed bool `json:"resumed,omitempty"`
	// IsOutOfOrder is true if the ticket waits for no earlier process of its application, apart from tied steps.
	IsOutOfOrder bool `json:"out_of_order,omitempty"`
	// OverridesStop and OverridesFreeze are true if the ticket applies in spite of an earlier stop or freeze.
	OverridesStop   bool `json:"overrides_stop,omitempty"`
	OverridesFreeze bool `json:"overrides_freeze,omitempty"`

	// AwaitsStop is true until the owner has finished stopping the application, as in a restart.
	AwaitsStop bool `json:"awaits_stop,omitempty"`
	// IsRetry is true if the ticket was under way before, and the process has failed on its node or was lost with it.
	IsRetry bool `json:"retry,omitempty"`
	// IsInterrupted is true if an update or a restart has stopped the process while the ticket was under way.
	IsInterrupted bool `json:"interrupted,omitempty"`
	// HasBegun is true once the sequence of the ticket has started a process. It then waits for no other application.
	HasBegun bool `json:"begun,omitempty"`
	// IsUnderWay is true once Node has been ordered to start the process, or was found to run it.
	IsUnderWay bool `json:"under_way,omitempty"`
}

// Kind says which event has issued a ticket. The numbers are part of the protocol between nodes, and mean nothing else:
// byPriority ranks the kinds, and the methods of Kind classify them. A node cannot rank or classify a kind that its
// release lacks, so a new kind may be issued only when all nodes know it.
type Kind int

// The kinds of tickets that the cluster issues by itself.
const (
	Returned Kind = 10 // A node that may run the process accepts processes again.
	Restored Kind = 15 // Like Returned, but all nodes have restarted since the last run.
	Created  Kind = 20 // An update has created or replaced the process.
	Sequence Kind = 30 // After an election, the application has never run or has a failure.
	Rebuild  Kind = 40 // A failover has found the whole application down.
	Deferred Kind = 45 // A sequence continues, because the required process that it has waited for is ready.
	Step     Kind = 50 // Another ticket needs this step to run again.
	Failover Kind = 60 // The process was lost or has failed, or a conciliation restarts it.
	Drain    Kind = 70 // The process leaves a draining node.
)

// The kinds of tickets that requests issue. The strategy RESTART_APPLICATION also uses Whole.
const (
	Rollout  Kind = 100 // A roll-out starts what should run.
	Single   Kind = 110 // A user starts or restarts one process.
	Group    Kind = 120 // A user starts or restarts some processes in the order of their sequence.
	Complete Kind = 130 // A user starts what a partly running application lacks.
	Whole    Kind = 140 // A user starts or restarts the whole application.
	Rerun    Kind = 150 // A user repeats the automatic start of the applications.
)

// byPriority lists all kinds, from the lowest priority to the highest.
var byPriority = []Kind{
	Returned, Restored, Created, Sequence, Rebuild, Deferred, Step, Failover, Drain,
	Rollout, Single, Group, Complete, Whole, Rerun,
}

// Outranks reports whether k has a higher priority than other. If a node gets a second ticket for a process whose start
// it has not ordered yet, it keeps the first ticket only if that outranks the second, and the second is not a request.
func (k Kind) Outranks(other Kind) bool {
	return slices.Index(byPriority, k) > slices.Index(byPriority, other)
}

// A force says which processes a ticket starts in spite of their last run. Each level includes those before it.
type force int

const (
	// startsMissing starts only a process that should run, is down through no fault of its own, and has a node.
	startsMissing force = iota
	// retriesServices also starts a process that has failed, unless it is a step.
	retriesServices
	// retriesSteps also starts a step that has failed.
	retriesSteps
	// startsAll also starts a process that has finished.
	startsAll
)

// A waitPolicy says whether a ticket waits for earlier processes of its application that were started without a
// ticket, for example by autostart. It does not affect the wait for earlier tickets.
type waitPolicy int

const (
	awaitsNothing       waitPolicy = iota
	awaitsRequiredSteps            // The ticket waits for required steps that are running.
	awaitsAll                      // The ticket waits for all running steps and all starting processes.
)

// A halt says which required earlier processes end a ticket if they are down.
type halt int

const (
	neverHalts      halt = iota
	haltsAtSteps         // Steps that have not succeeded end the ticket.
	haltsAtFailures      // Processes that have failed end the ticket.
	haltsAtMissing       // Processes that should run end the ticket, and so do steps that a user has stopped.
)

// traits describes one Kind.
type traits struct {
	lane       lane
	force      force
	waitPolicy waitPolicy
	halt       halt
	// restores is true if the ticket may follow the loss of a node, and so may cause steps to run again.
	restores bool
	// moves is true if the ticket may take an application without a start_sequence to another host.
	moves bool
	// runsSteps is true if the ticket may repeat tied steps even in an application without a start_sequence.
	runsSteps bool
}

// kinds has a row for each element of byPriority. A row without a halt, such as that of Whole, has neverHalts. The
// sequence of such a ticket still ends if the start of a required process fails: the owner applies the
// starting_failure_strategy, and ends its later tickets without asking Decide. See applyStartingFailure in package
// cluster.
var kinds = map[Kind]traits{
	Returned: {lane: coldLane, force: startsMissing, waitPolicy: awaitsAll, halt: haltsAtMissing, restores: true},
	Restored: {lane: coldLane, force: startsMissing, waitPolicy: awaitsAll, halt: haltsAtMissing, restores: true},
	Created:  {lane: updateLane, force: startsMissing, waitPolicy: awaitsAll, halt: haltsAtMissing},
	Sequence: {lane: coldLane, force: retriesServices, waitPolicy: awaitsAll, halt: haltsAtSteps, restores: true},
	Rebuild: {
		lane: repairLane, force: retriesServices, waitPolicy: awaitsAll, halt: haltsAtSteps, restores: true, moves: true,
	},
	Deferred: {lane: updateLane, force: startsAll, waitPolicy: awaitsAll, restores: true, moves: true},
	Step:     {lane: promptLane, force: startsAll, waitPolicy: awaitsRequiredSteps, runsSteps: true},
	Failover: {lane: repairLane, force: startsAll, waitPolicy: awaitsRequiredSteps, restores: true, moves: true},
	Drain:    {lane: repairLane, force: startsAll, waitPolicy: awaitsRequiredSteps, restores: true, moves: true},
	Rollout:  {lane: updateLane, force: retriesSteps, waitPolicy: awaitsAll},
	Single:   {lane: promptLane, force: startsAll, waitPolicy: awaitsNothing},
	Group:    {lane: promptLane, force: startsAll, waitPolicy: awaitsAll},
	Complete: {lane: promptLane, force: retriesSteps, waitPolicy: awaitsAll, halt: haltsAtFailures, runsSteps: true},
	Whole:    {lane: queueLane, force: startsAll, waitPolicy: awaitsAll, runsSteps: true},
	Rerun:    {lane: coldLane, force: startsAll, waitPolicy: awaitsAll, runsSteps: true},
}

// traits returns the traits of the ticket's kind, as its flags change them.
func (t *Ticket) traits() traits {
	result := kinds[t.Kind]
	if t.IsRepair {
		result.lane = repairLane
	}
	resumesSequence := t.IsResumed && result.waitPolicy == awaitsAll
	if resumesSequence {
		result.halt = max(result.halt, haltsAtFailures)
	}
	hasHadItsTurn := t.IsRetry || t.IsInterrupted
	if hasHadItsTurn {
		// Neither the failure of its own process nor the state of earlier processes ends such a ticket.
		result.force = startsAll
		result.waitPolicy = awaitsNothing
		result.halt = neverHalts
		result.restores = true
	}
	return result
}

// IsRequest reports whether requests issue tickets of this kind. That includes Whole, even for RESTART_APPLICATION.
func (k Kind) IsRequest() bool {
	switch k {
	case Rollout, Single, Group, Complete, Whole, Rerun:
		return true
	}
	return false
}

// IsAutomatic reports whether tickets of this kind only restore the desired state. Such tickets wait for everything
// else that is changing their application. A failover is not automatic in this sense.
func (k Kind) IsAutomatic() bool { return k.IsSpeculative() || k == Sequence }

// IsSpeculative reports whether tickets of this kind are issued in case their process is missing. Most of them end at
// their first verdict.
func (k Kind) IsSpeculative() bool {
	switch k {
	case Returned, Restored, Created:
		return true
	}
	return false
}

// MayBeDormant reports whether the ticket is automatic, and its sequence has not begun; see Verdict.IsDormant.
func (t *Ticket) MayBeDormant() bool { return t.Kind.IsAutomatic() && !t.HasBegun }

// IsCold reports whether the ticket waits for all starts of the earlier applications, as in a cold start.
func (t *Ticket) IsCold() bool { return t.traits().lane == coldLane }

// BeginsWith reports whether two tickets of one application belong to the same sequence, so that HasBegun is set for
// both at once.
func (t *Ticket) BeginsWith(other *Ticket) bool { return t.traits().lane == other.traits().lane }

// Position returns the place of the ticket within its application, given the start_sequence of its process. As in
// Supvisors, a request starts the processes without a start_sequence first.
func (t *Ticket) Position(sequence int) int {
	if t.Kind.IsRequest() {
		return max(sequence, 0)
	}
	return Position(sequence)
}

// YieldsTo reports whether a ticket waits for the end of another node's ticket for the same process. Two requests do
// not wait for each other, because the later one finds the process started.
func (t *Ticket) YieldsTo(other *Ticket) bool {
	switch {
	case t.IsUnderWay:
		return false
	case t.IsInterrupted:
		// Restarts on several nodes may have interrupted each other, and their tickets must not wait for each other.
		return other.IsRepair && (other.IsUnderWay || !other.IsInterrupted)
	case t.Kind.IsRequest():
		return false
	}
	return other.IsUnderWay || other.Kind.Outranks(t.Kind)
}
