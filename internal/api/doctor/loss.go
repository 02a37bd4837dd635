package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// maxLossNames is the maximum number of node or process names in one list of a message about lost nodes.
const maxLossNames = 3

// A Loss says what has become of the processes of lost nodes.
type Loss struct {
	// Nodes is empty if none of the nodes passed to AssessLoss is lost.
	Nodes []*cluster.InstanceView

	// unknown has the nicks of the nodes that were lost before they had reported their processes.
	unknown []string
	// processes has the names of the processes that the lost nodes are known to have run.
	processes map[fate][]string
}

// A fate is what has become of a process of a lost node.
type fate int

// The fates are in the order in which a sentence names them, the worst first.
const (
	fateDown fate = iota
	fateUnhealthy
	fateInterrupted // The process was the run of a job or task, which no other node continues.
	fateHidden      // The process may run on a node that a cut link separates from this one.
	fateStarting
	fateNotMoved // Each node has its own copy of the process, and one of the other copies runs.
	fateElsewhere
	fateUnneeded // A user has stopped or removed the process since the loss, or the process has finished.
)

var fateWords = [...]struct {
	one, many string
	isNamed   bool // A sentence names the processes with this fate.
	isSafe    bool
}{
	fateDown:        {one: "is down", many: "are down", isNamed: true},
	fateUnhealthy:   {one: "is unhealthy", many: "are unhealthy", isNamed: true},
	fateInterrupted: {one: "was interrupted", many: "were interrupted", isNamed: true},
	fateHidden:      {one: "is in an unknown state", many: "are in an unknown state", isNamed: true},
	fateStarting:    {one: "is starting elsewhere", many: "are starting elsewhere"},
	fateElsewhere:   {one: "runs elsewhere", many: "run elsewhere", isSafe: true},
	fateUnneeded:    {one: "is no longer needed", many: "are no longer needed", isSafe: true},
	fateNotMoved: {
		one:     "does not fail over but has a copy on another node",
		many:    "do not fail over but have copies on other nodes",
		isNamed: true,
		isSafe:  true,
	},
}

// AssessLoss determines what has become of the processes of the given nodes. It skips nodes that are not lost. That
// includes nodes that are merely unresponsive, because the cluster assumes that their processes still run.
func AssessLoss(v *cluster.View, nodes ...*cluster.InstanceView) Loss {
	l := Loss{processes: map[fate][]string{}}
	for _, i := range nodes {
		if i.DownReason.Kind != cluster.WasLost || !i.Availability.IsMember() {
			continue
		}
		l.Nodes = append(l.Nodes, i)
		if i.TickAt.IsZero() && len(i.DownReason.WasRunning) == 0 {
			l.unknown = append(l.unknown, i.Nick)
		}
		for _, name := range i.DownReason.WasRunning {
			// A process counts only once, even if it moved from one lost node to another.
			f := findFate(v, name)
			if !slices.Contains(l.processes[f], name.String()) {
				l.processes[f] = append(l.processes[f], name.String())
			}
		}
	}
	return l
}

// findFate returns what has become of a process whose node is lost.
func findFate(v *cluster.View, name process.Namespec) fate {
	p := v.Process(name)
	program, replicas := v.FindReplicas(name)
	isRemoved := len(replicas) == 0 && (program != nil || p == nil || p.IsReplica)
	book := v.Book(name)
	// The stops that single nodes keep say nothing about the run on the lost node.
	isStopped := book.IsStoppedEverywhere() && (program != nil || book.StoppedNodes() == nil)
	best := fateDown
	switch {
	case program != nil && !program.IsService():
		return fateInterrupted
	case isRemoved, isStopped:
		return fateUnneeded
	case slices.ContainsFunc(replicas, func(r cluster.ReplicaView) bool { return r.IsBehindCut }):
		best = fateHidden
	}
	if p == nil {
		return best
	}
	for _, at := range p.Infos {
		best = max(best, findFateOfCopy(v, p, at))
	}
	if best == fateElsewhere && hasCopyPerNode(v, p, program) {
		return fateNotMoved
	}
	return best
}

// hasCopyPerNode reports whether the copies of a process on several nodes are independent, so that none replaces
// another. program is nil unless the process is a replica.
func hasCopyPerNode(v *cluster.View, p *cluster.ProcessView, program *cluster.ProgramView) bool {
	if program != nil {
		return program.Options.IsOnAllNodes
	}
	return !v.Application(p.Namespec.Group).Rules.Managed
}

// findFateOfCopy returns the fate that the state of a process on one node shows.
func findFateOfCopy(v *cluster.View, p *cluster.ProcessView, at cluster.ProcessAt) fate {
	n, info := v.Instance(at.Identifier), at.Info
	switch {
	case info.Job, p.IsManualTask:
		return fateInterrupted
	case p.HasFinished() && !p.IsReplica: // The replica of a service is needed even after an expected exit.
		return fateUnneeded
	case n == nil || !slices.Contains(p.Running, at.Identifier):
		return fateDown
	case n.State != cluster.InstanceRunning:
		return fateHidden
	case info.State == process.Starting:
		return fateStarting
	case info.State != process.Running:
		return fateDown
	case info.Unhealthy != "":
		return fateUnhealthy
	}
	return fateElsewhere
}

// IsSafe reports whether all processes of the lost nodes are known to run again, or not to be needed.
func (l Loss) IsSafe() bool {
	for f := range l.processes {
		if !fateWords[f].isSafe {
			return false
		}
	}
	return len(l.unknown) == 0
}

// String returns the loss in one sentence, such as "node1 is lost; its 4 processes run elsewhere".
func (l Loss) String() string {
	switch count := len(l.Nodes); {
	case count == 0:
		return ""
	case count == 1:
		return l.Nodes[0].Nick + " is lost; " + l.Impact()
	case count > maxLossNames:
		return fmt.Sprintf("%d nodes are lost; %s", count, l.Impact())
	}
	var nicks []string
	for _, i := range l.Nodes {
		nicks = append(nicks, i.Nick)
	}
	return joinWithAnd(nicks) + " are lost; " + l.Impact()
}

// Impact returns the part of String that is about the processes.
func (l Loss) Impact() string {
	subject, owner := "it", "its"
	if len(l.Nodes) > 1 {
		subject, owner = "they", "their"
	}
	switch {
	case len(l.unknown) == len(l.Nodes):
		return "it is not known what " + subject + " ran"
	case len(l.unknown) > 0:
		clause := "it is not known what " + abbreviateNames(l.unknown) + " ran"
		if len(l.processes) == 0 {
			return clause
		}
		return l.describeFates("the other") + "; " + clause
	case len(l.processes) == 0:
		return subject + " ran no processes"
	}
	return l.describeFates(owner)
}

// describeFates returns a text such as "its 4 processes run elsewhere". owner is "its", "their" or "the other".
func (l Loss) describeFates(owner string) string {
	var clauses []string
	total := 0
	for f, words := range fateWords {
		names := l.processes[fate(f)]
		if len(names) == 0 {
			continue
		}
		total += len(names)
		predicate := words.many
		if len(names) == 1 {
			predicate = words.one
		}
		if words.isNamed {
			predicate += " (" + abbreviateNames(names) + ")"
		}
		switch {
		case len(l.processes) > 1:
			clauses = append(clauses, fmt.Sprintf("%d %s", len(names), predicate))
		case len(names) == 1:
			return owner + " process " + predicate
		default:
			return fmt.Sprintf("%s %d processes %s", owner, len(names), predicate)
		}
	}
	return fmt.Sprintf("of %s %d processes, %s", owner, total, joinWithAnd(clauses))
}

// abbreviateNames lists the first names, and counts the others.
func abbreviateNames(names []string) string {
	if len(names) > maxLossNames {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxLossNames], ", "), len(names)-maxLossNames)
	}
	return joinWithAnd(names)
}

// joinWithAnd returns a text such as "a, b and c". The list must not be empty.
func joinWithAnd(items []string) string {
	last := len(items) - 1
	if last == 0 {
		return items[0]
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}
