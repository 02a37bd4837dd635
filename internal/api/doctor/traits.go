package doctor

import (
	"cmp"
	"strings"
	"sync"
)

// Traits is a row of checkTable. It says how the problems of a check are sorted, merged, worded and sent. The zero
// value suits a problem of one host, and also applies to a check that only a later release knows.
type Traits struct {
	Check Check
	// Meaning and Remedy are Markdown for docs/reference/doctor-checks.md.
	Meaning, Remedy string

	// rank sorts the errors of the check. The default is rankOtherError.
	rank int
	// isClusterWide is true if several nodes may report the same problem.
	isClusterWide bool
	// needsCluster is true if only a member of a cluster can have the problem.
	needsCluster bool
	// restsOnAbsence is the result of [Problem.RestsOnAbsence] if none of its special cases applies.
	restsOnAbsence bool
	// stage is set if [Fold] makes the problems part of the incident of their program.
	stage incidentStage
	// condition follows the name of a process in a headline, such as "has crashed".
	condition string
	// health is the word for a program whose worst problem has this check. The default is the severity.
	health string

	// NamesNode is true if the problems are named after a node, and not after a process.
	NamesNode bool
	// HasAlarm is true if the node of a process has already recorded an alarm with the name of the check.
	HasAlarm bool
	// MayBeBlameless is true if the check may find a program down without a fault of its own, such as a job that has
	// lost its lease. If the program itself fails later, that failure counts as a new problem.
	MayBeBlameless bool
	// alerts has the policies that differ from the default. The first one that matches a problem applies.
	alerts []AlertPolicy
}

// These are the ranks of problems, in the order of the list.
const (
	rankFatal = iota + 1
	rankFailedRun
	rankConflict
	rankAbsentNode
	rankMissing
	rankUnhealthy
	rankOtherError
	rankWarning
)

// An incidentStage orders the checks that describe one incident, the most informative first.
type incidentStage int

const (
	noStage incidentStage = iota
	stageFatal
	stageFlapping
	stageExited
	stageUnhealthy
	stageWaiting
	stageDegraded
	stageUnstable
	stageLeak
)

// An AlertPolicy says how problems are sent to the receivers of notifications. By default, an error is sent as the event
// "problem" once it has lasted for a while, and a warning is advice that is not sent. An urgent problem is always sent
// at once.
type AlertPolicy struct {
	// instance limits the policy to the problems whose Instance has this prefix.
	instance string

	Subject AlertSubject
	Event   string
	// IsImmediate is true if the problem is sent however briefly it lasts.
	IsImmediate bool
	// SendsWarnings is true if a warning has a deadline or has done harm.
	SendsWarnings bool
}

// An AlertSubject says which problems belong to the same alert.
type AlertSubject int

// These are the subjects of alerts.
const (
	OwnSubject     AlertSubject = iota // Each problem has an alert of its own.
	ProgramSubject                     // The alert covers the failures of one program and its replicas.
	NodeSubject                        // The alert covers the reasons why one node is absent.
	LeakSubject                        // The alert covers the growth of one program, and its restarts for that reason.
	DeploySubject                      // The alert covers the failed deploys of one app.
)

var traitsByCheck = sync.OnceValue(func() map[Check]Traits {
	all := map[Check]Traits{}
	for _, section := range checkTable {
		for _, row := range section.Rows {
			all[row.Check] = row
		}
	}
	return all
})

// Traits returns the row of the check in the table of all checks.
func (c Check) Traits() Traits { return traitsByCheck()[c] }

// IsClusterWide reports whether a check concerns the whole cluster, so that several nodes may report the same
// problem.
func IsClusterWide(c Check) bool { return c.Traits().isClusterWide }

// Rank returns the sort key of a problem: urgent errors come first, then other errors, then warnings.
func Rank(severity Severity, check Check) int {
	if severity != Error {
		return rankWarning
	}
	return cmp.Or(check.Traits().rank, rankOtherError)
}

// AlertPolicy returns the policy by which the problem is sent.
func (p Problem) AlertPolicy() AlertPolicy {
	for _, policy := range p.Check.Traits().alerts {
		if strings.HasPrefix(p.Instance, policy.instance) {
			return policy
		}
	}
	return AlertPolicy{}
}
