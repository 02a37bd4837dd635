// Package doctor decides what is wrong on a node and between nodes, each problem with its cure. It changes nothing.
package doctor

import (
	"cmp"
	"slices"
	"time"
)

// Problem is something that is wrong, or will be soon.
type Problem struct {
	Severity Severity `xmlrpc:"severity"`
	Node     string   `xmlrpc:"node"` // that has found it
	Name     string   `xmlrpc:"name"` // the process or the node that it is about; "" for the node that has found it
	Check    Check    `xmlrpc:"check"`
	Problem  string   `xmlrpc:"problem"`
	Cure     string   `xmlrpc:"cure"`

	At    string    `xmlrpc:"-"` // the identifier of the node where a process has it; "" for all nodes
	Until time.Time `xmlrpc:"-"` // when it is over if nothing else happens; zero for never

	// Urgent is true if the problem has already done harm, so that a notification does not wait for a repair.
	Urgent bool `xmlrpc:"-"`
}

// Severity tells whether something does not work, or might not for long.
type Severity string

// The severities.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
)

// Check is what was looked at.
type Check string

// The checks. The first ones are also occasions for a notification, by the same words.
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
)

// OfNodes reports whether a check is about the cluster, so that several nodes may tell the same.
func OfNodes(c Check) bool {
	return slices.Contains([]Check{Fatal, Exited, Flapping, Unhealthy, Needs, Missing, Conflict, Lost, Ports, Secret,
		Versions, Options, Rules, Clock, Names, Drained}, c)
}

// urgent are the checks that come first: programs that are down, conflicts, lost nodes, and programs that do not work.
var urgent = [][]Check{
	{Fatal},
	{Exited},
	{Conflict},
	{Identity, Lost, Ports, Secret, Names, Options},
	{Missing},
	{Unhealthy},
}

// Rank orders problems: the urgent errors first, then the others, then warnings.
func Rank(severity Severity, check Check) int {
	if severity != Error {
		return len(urgent) + 1
	}
	if i := slices.IndexFunc(urgent, func(list []Check) bool { return slices.Contains(list, check) }); i >= 0 {
		return i
	}
	return len(urgent)
}

// Compare orders problems by their rank, and has together what is about the same.
func Compare(a, b Problem) int {
	return cmp.Or(cmp.Compare(Rank(a.Severity, a.Check), Rank(b.Severity, b.Check)), cmp.Compare(a.Check, b.Check),
		cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
}
