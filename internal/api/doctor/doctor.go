package doctor

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// Problem is a current or imminent failure that a check has found, together with a hint for fixing it.
type Problem struct {
	Severity Severity `json:"severity,omitempty" xmlrpc:"severity"`
	// Node is the node that found the problem.
	Node string `json:"node,omitempty" xmlrpc:"node"`
	// Name is the affected process or node. It is "" if the problem concerns the reporting node itself.
	Name    string `json:"name,omitempty" xmlrpc:"name"`
	Check   Check  `json:"check,omitempty" xmlrpc:"check"`
	Problem string `json:"problem,omitempty" xmlrpc:"problem"`
	Hint    string `json:"hint,omitempty" xmlrpc:"cure"`

	// App is the app or group that the problem concerns, or "".
	App string `json:"app,omitempty" xmlrpc:"app,omitempty"`
	// Processes has the names of the replicas that a problem of a program covers.
	Processes []string `json:"processes,omitempty" xmlrpc:"processes,omitempty"`
	// Replica is the replica whose finding is the text of a program's problem, or "". That text begins with the
	// replica's short name. Each node derives such problems itself.
	Replica string `json:"-" xmlrpc:"-"`
	// Impact says what the problem means for users, such as "2 of 3 replicas serve".
	Impact string `json:"impact,omitempty" xmlrpc:"impact,omitempty"`
	// Evidence has a few short lines, such as the exit status and the last output. Secrets are masked.
	Evidence []string `json:"evidence,omitempty" xmlrpc:"evidence,omitempty"`
	// Command is the next command to run, ready to paste. It must be safe to run without reading further: a command
	// that discards data, removes a node or overrides a check belongs in Hint, with its condition and its cost.
	Command string `json:"command,omitempty" xmlrpc:"command,omitempty"`
	// Since is the time at which the problem began. If a check leaves it zero, the list sets the first sighting.
	Since time.Time `json:"since,omitzero" xmlrpc:"-"`
	// Change is the last change that may have caused the problem, or nil.
	Change *Change `json:"change,omitempty" xmlrpc:"-"`
	// Instance distinguishes problems with the same check and name, for example by a path. It is not shown.
	Instance string `json:"instance,omitempty" xmlrpc:"-"`

	// At is the identifier of the node on which a process has the problem. It is "" if the problem is not
	// specific to a node.
	At string `json:"at,omitempty" xmlrpc:"-"`
	// Until is the time at which the problem expires by itself. It is zero if the problem does not expire.
	Until time.Time `json:"until,omitzero" xmlrpc:"-"`
	// Grace is how long a temporary state may last before it becomes an error, or 0 if there is no grace period. During
	// that period, the problem is listed only if it has a Severity. See [EndExcuses].
	Grace time.Duration `json:"grace,omitempty" xmlrpc:"-"`
	// Wait is set if the problem is a start that waits. Such a problem becomes a warning after [QuietWait].
	Wait Wait `json:"-" xmlrpc:"-"`

	// Urgent is true if the problem has already done harm. A notification is then sent without waiting for a
	// recovery.
	Urgent bool `json:"urgent,omitempty" xmlrpc:"-"`

	// IsNodeLost is true if a process counts as failed only because its node is lost. It is also true if a suitable
	// node has just returned, and the cluster has not tried to start the process there yet.
	IsNodeLost bool `json:"-" xmlrpc:"-"`
	// LacksNode is true if a process or an app is down only because no node can take it.
	LacksNode bool `json:"lacks_node,omitempty" xmlrpc:"-"`
	// AwaitsPlannedReturn is true if users have drained or shut down the nodes that a process or an app needs, or if it
	// waits for another process to finish starting. It delays the alert, and changes nothing else.
	AwaitsPlannedReturn bool `json:"awaits_planned_return,omitempty" xmlrpc:"-"`
	// IsOutsider marks the problem which says that the reporting node was removed or excluded from the cluster.
	IsOutsider bool `json:"-" xmlrpc:"-"`
	// IsBehindStep is true if a start of the affected process alone would pass a step. See [AdviseOnSteps].
	IsBehindStep bool `json:"-" xmlrpc:"-"`
	// IsDelayed is true if the problem is a run of a job that may still start.
	IsDelayed bool `json:"is_delayed,omitempty" xmlrpc:"-"`
	// IsLeaseLost is true if the last failure was the loss of a lease, and not a fault of the program.
	IsLeaseLost bool `json:"is_lease_lost,omitempty" xmlrpc:"-"`
	// IsOutOfSpace is true if the problem is a write that has failed on a full disk.
	IsOutOfSpace bool `json:"-" xmlrpc:"-"`
	// HasFailures is true if the evidence describes failures of the processes, and not only their absence.
	HasFailures bool `json:"-" xmlrpc:"-"`
	// Failures counts those failures.
	Failures int `json:"-" xmlrpc:"-"`
	// Count is the count of replicas at the time of the check, if the problem is an incident of a program with replicas.
	Count ReplicaCount `json:"-" xmlrpc:"-"`
	// Cause sums up the evidence of a crash in one line. Like the evidence, it may quote the output of a program.
	Cause string `json:"-" xmlrpc:"-"`
	// QuotedLines is the number of leading lines of Evidence that come from the output of a failed roll-out.
	QuotedLines int `json:"-" xmlrpc:"-"`
	// Advice has the parts of Hint that are specific to the failure of a roll-out.
	Advice []string `json:"-" xmlrpc:"-"`

	// Shared is true if several nodes may find this problem, although its check is not cluster-wide.
	Shared bool `json:"shared,omitempty" xmlrpc:"-"`
	// Origin is the node that has supplied the problem or its evidence. It is zero for facts of the cluster's view.
	Origin Origin `json:"-" xmlrpc:"-"`
	// Breaks lists the resources that this problem makes unusable.
	Breaks []Resource `json:"breaks,omitempty" xmlrpc:"-"`
	// CausedBy lists the resources whose failure would explain this problem. See [Merge].
	CausedBy []Resource `json:"caused_by,omitempty" xmlrpc:"-"`
	// Consequences has the problems with a name that [Merge] has folded into this one.
	Consequences []Problem `json:"-" xmlrpc:"-"`
	// Rollback is the command that undoes the roll-out with which the problem began, if the process knows of one.
	Rollback string `json:"-" xmlrpc:"-"`
	// ProvenVersion is the version of the app if it had worked before the problem began, and otherwise 0.
	ProvenVersion int `json:"-" xmlrpc:"-"`
	// Summary is the headline that [Fold] has written, or "". It may quote the evidence. See [Problem.Headline].
	Summary string `json:"-" xmlrpc:"-"`
}

// These constants begin the Instance of the problems that other code must distinguish within their check.
const (
	AbsentInstance    = "absent"    // A node does not participate in the cluster.
	FlappingInstance  = "flapping"  // A node runs, but has been lost again and again.
	OverdueInstance   = "overdue"   // A state that is normally brief has lasted too long.
	DeviceInstance    = "device"    // A file system is full or nearly full.
	DisplacedInstance = "displaced" // Another version has displaced a version.
	SetAsideInstance  = "set aside" // State was set aside when a node joined the cluster.
)

// Key returns the identity of the problem, which stays the same while its text changes. The key of a cluster-wide
// problem does not depend on the node that found it.
func (p Problem) Key() string {
	if strings.HasPrefix(p.Instance, incidentPrefix) {
		return strings.TrimSuffix(p.Instance, "/") + "/" + p.Name
	}
	check, node := p.Check, p.Node
	if p.ConcernsCluster() {
		node = ""
	}
	if p.Instance == AbsentInstance { // The check is only the current diagnosis.
		check = Lost
	}
	return strings.Join([]string{string(check), p.Name, node, p.Instance}, "/")
}

// ConcernsCluster reports whether the problem is the same whichever node has found it.
func (p Problem) ConcernsCluster() bool { return p.Shared || IsClusterWide(p.Check) }

// Equal reports whether all fields of the two problems are equal.
func (p Problem) Equal(other Problem) bool { return reflect.DeepEqual(p, other) }

// attributeTo marks the text of a program's problem as the finding about one of its replicas.
func (p *Problem) attributeTo(replica process.Namespec) {
	p.Replica, p.Problem = replica.String(), replica.Process+": "+p.Problem
}

// OfReplica returns the problem as one of the replica that its text describes, if it covers that replica.
func (p Problem) OfReplica() Problem {
	if slices.Contains(p.Processes, p.Replica) {
		p.Name, p.Problem = p.Replica, strings.TrimPrefix(p.Problem, process.ParseNamespec(p.Replica).Process+": ")
	}
	return p
}

// WhyCommand returns the Command of a problem that has no better remedy than to ask for an explanation.
func WhyCommand(name string) string { return "supervisorctl why " + shellword.Quote(name) }

// DataCommand returns the command that shows where an app's data is, and which copies and snapshots exist.
func DataCommand(app string) string { return "supervisorctl data " + app }

// A Change is an action of a user that may have caused a Problem.
type Change struct {
	Kind    ChangeKind `json:"kind"`
	Time    time.Time  `json:"time"`
	Summary string     `json:"summary"`
}

// ChangeKind identifies the action of a Change.
type ChangeKind string

// These are the kinds of a Change.
const (
	ChangeDeploy ChangeKind = "deploy"
	ChangeSecret ChangeKind = "secret"
	ChangeScale  ChangeKind = "scale"
)

// Severity says whether something has already failed (Error) or may fail soon (Warning).
type Severity string

// These are the severities of a Problem.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
)

// Compare orders problems by Rank, and then by check, name and node.
func Compare(a, b Problem) int {
	return cmp.Or(cmp.Compare(Rank(a.Severity, a.Check), Rank(b.Severity, b.Check)), cmp.Compare(a.Check, b.Check),
		cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
}
