package plan

import (
	"cmp"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// A Verdict says what happens to one process now, and why.
type Verdict struct {
	Process *Process
	Act     Act
	Reason  Reason
	// Blocker is the process that the reason names. It is nil unless the comment of the Reason mentions it.
	Blocker *Process
	// Node is the node that the reason names, or nil.
	Node *Node
	// StepNode is the node that can run the step Blocker on the host of Node, or nil.
	StepNode *Node
	// IsDormant is true if an automatic ticket waits for something else to finish changing its application. Nothing
	// waits for such a ticket, and it does not count as work in progress. Act is then Wait.
	IsDormant bool

	// IsUnwatched is true if the ticket waits for a Blocker that is starting without a ticket. The owner then issues a
	// ticket for the Blocker, so that the wait gets a deadline.
	IsUnwatched bool
	// Steps lists the steps that need a ticket, for the reason NeedsStep.
	Steps []StepRun
	// Obstacles lists the nodes that are not ready for the process, for the act Start.
	Obstacles []Obstacle
}

// Act is what the owner of a ticket has to do.
type Act int

// The values of Act.
const (
	// Keep leaves the process as it is. It has no ticket, or its ticket is under way.
	Keep Act = iota
	// Start starts the process. If the process has no ticket, the Master issues one.
	Start
	// Follow sends no order, because the process is already up. The ticket waits for that run to become ready.
	Follow
	// Wait keeps the ticket for later.
	Wait
	// Withdraw ends the ticket.
	Withdraw
)

// Reason says why a process does not start now.
type Reason int

// The values of Reason.
const (
	// None goes with the act Start. The other reasons of this group mean that no start is needed. Their act is Withdraw,
	// or Keep if the process has no ticket. Running also goes with Follow, and with Keep for a ticket that is under way.

	None          Reason = iota
	Running              // The process is up, or is being started.
	NotWanted            // Neither the rules nor a user have asked for the process.
	StoppedByUser        // A user has stopped the process or its application.
	Finished             // The process has done its work.
	Disabled             // The program is disabled on all its nodes.

	// These reasons keep a process down. Their act is Withdraw, or Keep if the process has no ticket. It is Wait for
	// a deferred process with Halted or NoMajority, and for StillStopping if the last run may be the leftover of a
	// killed daemon, or if the ticket is automatic and a node is restarting the process.

	Untriggered       // No event has issued a ticket.
	Failed            // The process has failed, and no strategy starts it again.
	StoppedByStrategy // A failure strategy or a conciliation has stopped the process or its application.
	StillStopping     // The last run has not ended.
	Frozen            // A lost node may still run the process.
	NoNode            // No node that may run the process is available.
	NoMajority        // The process needs a lease, which this side of a network partition cannot grant.
	Halted            // The required earlier process Blocker is not ready.
	StepFailed        // The required step Blocker has not succeeded on the host of Node.
	StepLapsed        // The success of Blocker on Node has lapsed, and its application has no start_sequence.

	// These reasons are temporary, and need no action from a user. Their act is Wait.

	AwaitsElection    // The nodes have to agree on a Master.
	AwaitsAgreement   // The nodes have to agree on which of them are lost.
	AwaitsStop        // Processes of the application are stopping.
	AwaitsStrategy    // A failure strategy is about to stop or restart the application, or an earlier one.
	AwaitsUpdate      // An update or a roll-out is changing the application.
	AwaitsApplication // Blocker belongs to an application that starts first.
	AwaitsEarlier     // Blocker comes earlier in the start sequence.
	AwaitsHost        // The step Blocker is preparing the host of Node.
	NeedsStep         // The step Blocker has to run first.
)

// A StepRun is a step that has to run. Node is nil if the rules choose the node.
type StepRun struct {
	Step *Process
	Node *Node
}

// An Obstacle is a node that cannot take a process at once.
type Obstacle struct {
	Node *Node
	// Reason is one of these values:
	//
	//   - NeedsStep or AwaitsHost: the process may start on the node after Step.
	//   - StepFailed or StepLapsed: the process must not start on the node.
	//   - Finished: the process is a step that need not run, if the rules choose this node.
	Reason Reason
	Step   *Process

	stepNode    *Node
	isUnwatched bool
}

// IsBarred reports whether the process must not start on the node.
func (o Obstacle) IsBarred() bool { return o.Reason == StepFailed || o.Reason == StepLapsed }

// String says what is wrong with a barred node.
func (o Obstacle) String() string {
	return "the required step " + o.Step.Name.String() + " has not succeeded on its host since the node started"
}

var reasonTexts = map[Reason]string{
	None:              "the cluster is about to start it",
	Running:           "it is being started",
	NotWanted:         "neither the rules nor a user have asked for it",
	StoppedByUser:     "a user has stopped it or its application",
	Finished:          "it has finished earlier, so the cluster does not start it again",
	Disabled:          "it is disabled",
	Untriggered:       "the cluster does not start it automatically",
	Failed:            "it has failed",
	StoppedByStrategy: "the cluster has stopped it after a failure, a conflict or a drain",
	StillStopping:     "its previous run is still stopping",
	Frozen:            "it is frozen, because a lost node may still run it",
	NoNode:            "no node that may run it is available",
	NoMajority:        "it needs a lease, and no majority of the voters is connected",
	AwaitsElection:    "it waits until the nodes have agreed on a Master",
	AwaitsAgreement:   "it waits until the nodes agree on which of them are lost",
	AwaitsStop:        "it waits for processes of its application to stop",
	AwaitsStrategy:    "it waits for a failure strategy that is about to stop or restart an application",
	AwaitsUpdate:      "it waits for the end of an update of its application",
}

// String returns the reason as a clause for users.
func (v Verdict) String() string {
	switch v.Reason {
	case Halted:
		return fmt.Sprintf("it starts after %s, which is required and is %s", v.Blocker.Name, v.Blocker.Shown)
	case StepFailed:
		return fmt.Sprintf("the required step %s has not succeeded on %s", v.Blocker.Name, v.Node.Nick)
	case StepLapsed:
		return fmt.Sprintf("the required step %s has not run since %s started, and the cluster repeats no step of an "+
			"application without a start_sequence", v.Blocker.Name, v.Node.Nick)
	case AwaitsApplication:
		return fmt.Sprintf("%s, because the application %s starts first", describeWait(v.Blocker), v.Blocker.Name.Group)
	case AwaitsEarlier, NeedsStep:
		return describeWait(v.Blocker)
	case AwaitsHost:
		return fmt.Sprintf("%s, which prepares %s", describeWait(v.Blocker), v.Node.Nick)
	}
	return reasonTexts[v.Reason]
}

func describeWait(p *Process) string {
	if p.IsStep {
		return "the start sequence waits for " + p.Name.String() + " to exit (wait_exit)"
	}
	return "the start sequence waits for " + p.Name.String() + " to be RUNNING"
}

// Remedy returns what a user can do about a step that keeps the process from its host, and "" for other reasons.
// Only a step that has succeeded before may be skipped: a second run, as of the restore of a backup, can destroy data.
func (v Verdict) Remedy() string {
	if v.Reason != StepLapsed && v.Reason != StepFailed {
		return ""
	}
	remedy := fmt.Sprintf("if the step is safe to repeat, run supervisorctl start --nodes %s %s and then start the program",
		shellword.Quote(cmp.Or(v.StepNode, v.Node).Nick), shellword.Quote(v.Blocker.Name.String()))
	if v.Reason == StepFailed {
		return remedy + " once the step has succeeded"
	}
	return fmt.Sprintf("%s; supervisorctl start --nodes %s %s starts it without the step", remedy,
		shellword.Quote(v.Node.Nick), shellword.Quote(v.Process.Name.String()))
}

func withdraw(reason Reason) Verdict { return Verdict{Act: Withdraw, Reason: reason} }

func waitFor(reason Reason, blocker *Process) Verdict {
	return Verdict{Act: Wait, Reason: reason, Blocker: blocker}
}

// objects reports whether a check has raised an objection. The zero Verdict lets the ticket pass.
func (v *Verdict) objects() bool { return v.Reason != None }

// isPassiveWait reports whether the ticket waits, and its owner issues no ticket for the blocker.
func (v *Verdict) isPassiveWait() bool {
	asksForTicket := len(v.Steps) > 0 || v.IsUnwatched
	return v.Act == Wait && !asksForTicket
}
