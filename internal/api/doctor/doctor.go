package doctor

import (
	"cmp"
	"slices"
	"time"
)

// Problem is a current or imminent failure that a check has found, together with a hint for fixing it.
type Problem struct {
	Severity Severity `xmlrpc:"severity"`
	// Node is the node that found the problem.
	Node string `xmlrpc:"node"`
	// Name is the affected process or node. It is "" if the problem concerns the reporting node itself.
	Name    string `xmlrpc:"name"`
	Check   Check  `xmlrpc:"check"`
	Problem string `xmlrpc:"problem"`
	Hint    string `xmlrpc:"cure"`

	// At is the identifier of the node on which a process has the problem. It is "" if the problem is not
	// specific to a node.
	At string `xmlrpc:"-"`
	// Until is the time at which the problem expires by itself. It is zero if the problem does not expire.
	Until time.Time `xmlrpc:"-"`

	// Urgent is true if the problem has already done harm. A notification is then sent without waiting for a
	// recovery.
	Urgent bool `xmlrpc:"-"`
}

// Severity says whether something has already failed (Error) or may fail soon (Warning).
type Severity string

// These are the severities of a Problem.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
)

// Check identifies the diagnostic check that found a Problem.
type Check string

// These are the diagnostic checks. The first few names are also the names of notification events.
const (
	Fatal       Check = "fatal"
	Exited      Check = "exited"
	Flapping    Check = "flapping"
	Unhealthy   Check = "unhealthy"
	Needs       Check = "needs"
	Missing     Check = "missing"
	Conflict    Check = "conflict"
	Lost        Check = "lost"
	Ports       Check = "ports"
	Secret      Check = "secret"
	Versions    Check = "versions"
	Options     Check = "options"
	Rules       Check = "rules"
	Clock       Check = "clock"
	Names       Check = "names"
	Drained     Check = "drained"
	Disk        Check = "disk"
	Descriptors Check = "descriptors"
	Memory      Check = "memory"
	Limits      Check = "limits"
	Log         Check = "log"
	Changed     Check = "changed"
	Outlived    Check = "outlived"
	Services    Check = "services"
	Behind      Check = "behind"
	Majority    Check = "majority"
	Protected   Check = "protection"
	Access      Check = "access"
	Link        Check = "link"
	Identity    Check = "identity"
	Kernel      Check = "kernel"
	Degraded    Check = "degraded"
	Replicas    Check = "replicas"
	Clash       Check = "clash"
)

// IsClusterWide reports whether a check concerns the whole cluster, so that several nodes may report the same
// problem.
func IsClusterWide(c Check) bool {
	return slices.Contains([]Check{Fatal, Exited, Flapping, Unhealthy, Needs, Missing, Conflict, Lost, Ports, Secret,
		Versions, Options, Rules, Clock, Names, Drained, Degraded, Replicas, Clash}, c)
}

// urgent lists the checks whose errors are sorted first, in order: failed programs, conflicts, unreachable
// nodes, and missing or unhealthy programs.
var urgent = [][]Check{
	{Fatal},
	{Exited},
	{Conflict},
	{Identity, Lost, Ports, Secret, Names, Options},
	{Missing, Degraded},
	{Unhealthy},
}

// Rank returns the sort key of a problem: urgent errors come first, then other errors, then warnings.
func Rank(severity Severity, check Check) int {
	if severity != Error {
		return len(urgent) + 1
	}
	if i := slices.IndexFunc(urgent, func(list []Check) bool { return slices.Contains(list, check) }); i >= 0 {
		return i
	}
	return len(urgent)
}

// Compare orders problems by Rank, and then by check, name and node.
func Compare(a, b Problem) int {
	return cmp.Or(cmp.Compare(Rank(a.Severity, a.Check), Rank(b.Severity, b.Check)), cmp.Compare(a.Check, b.Check),
		cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
}
