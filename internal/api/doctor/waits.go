package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

// QuietWait is how long a start may wait before it is listed as a warning.
const QuietWait = 30 * time.Second

// maxNamedWaiters limits the further processes that the problem of a wait names.
const maxNamedWaiters = 5

// A Wait identifies what a start waits for. The zero value means that the problem is not about such a wait.
type Wait struct {
	// Blocker is the name of the awaited process. If it is "", Reason tells the waits apart.
	Blocker string
	Reason  plan.Reason
}

// HasTickets reports whether any node owes the start of a process.
func HasTickets(v *cluster.View) bool {
	return slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n.State == cluster.InstanceRunning && len(n.Modes.Tickets) > 0
	})
}

// lacksProcess reports whether a managed process that should run, or that its application requires, is not RUNNING.
func lacksProcess(v *cluster.View) bool {
	return slices.ContainsFunc(v.Applications, func(app *cluster.ApplicationView) bool {
		return app.Rules.Managed && slices.ContainsFunc(app.Processes, func(p *cluster.ProcessView) bool {
			return !p.IsReplica && p.State != process.Running && (p.Desired || p.Rules.Required && app.Major)
		})
	})
}

// WithNeededVerdicts prepares a view for checks that loop over its processes. It calls [cluster.View.WithVerdicts] only
// if one of those checks may ask for a verdict, so a complete cluster costs no decision.
func WithNeededVerdicts(v *cluster.View) *cluster.View {
	if !lacksProcess(v) {
		return v
	}
	return v.WithVerdicts()
}

// ListVerdicts returns the verdicts of the managed processes that are down, in one decision. It returns nil, and
// decides nothing, if no process is missing and no start is owed.
func ListVerdicts(v *cluster.View) map[process.Namespec]plan.Verdict {
	if !HasTickets(v) && !lacksProcess(v) {
		return nil
	}
	v = v.WithVerdicts()
	verdicts := map[process.Namespec]plan.Verdict{}
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if app.Rules.Managed && p.FollowsSequence() && p.State.IsStopped() {
				verdicts[p.Namespec] = v.Verdict(p)
			}
		}
	}
	return verdicts
}

// IsStartPending reports whether a verdict lets the cluster start the process, now or after a wait.
func IsStartPending(verdict plan.Verdict) bool {
	return verdict.Act == plan.Wait || verdict.Act == plan.Start
}

// Advise returns what a user can do about a verdict, or "".
func Advise(verdict plan.Verdict) string {
	if remedy := verdict.Remedy(); remedy != "" || verdict.Blocker == nil {
		return remedy
	}
	return WhyCommand(verdict.Blocker.Name.String()) + " explains that process"
}

// DescribeRefusal returns a verdict with its remedy if a step keeps the process from its host, and otherwise "".
func DescribeRefusal(verdict plan.Verdict) string {
	remedy := verdict.Remedy()
	if remedy == "" {
		return ""
	}
	return verdict.String() + "; " + remedy
}

// describeWait returns the problem of a missing process whose verdict is Wait.
func describeWait(m cluster.Missing) Problem {
	p := excuse(Missing, m.Process, "it should run, but "+m.Verdict.String())
	p.Wait = Wait{Reason: m.Verdict.Reason}
	if blocker := m.Verdict.Blocker; blocker != nil {
		p.Wait = Wait{Blocker: blocker.Name.String()}
		p.Hint = Advise(m.Verdict)
		p.Command = WhyCommand(p.Wait.Blocker)
	}
	return p
}

// foldWaits replaces the problems that have the same Wait and severity with the one that has lasted longest. Each
// process keeps a problem of its own until here, so that its deadlines run on when its blocker changes.
func foldWaits(problems []Problem) (folded []Problem) {
	type kind struct {
		wait     Wait
		severity Severity
	}
	groups := map[kind][]Problem{}
	var kinds []kind
	for _, p := range problems {
		if p.Wait == (Wait{}) {
			folded = append(folded, p)
			continue
		}
		k := kind{wait: p.Wait, severity: p.Severity}
		if groups[k] == nil {
			kinds = append(kinds, k)
		}
		groups[k] = append(groups[k], p)
	}
	for _, k := range kinds {
		folded = append(folded, joinWaits(groups[k]))
	}
	return folded
}

func joinWaits(group []Problem) Problem {
	slices.SortFunc(group, func(a, b Problem) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Name, b.Name)) })
	p := group[0]
	if len(group) == 1 {
		return p
	}
	p.Consequences = group[1:]
	for _, other := range p.Consequences {
		p.Processes = append(p.Processes, other.Name)
		p.IsBehindStep = p.IsBehindStep || other.IsBehindStep
	}
	named := p.Processes[:min(len(p.Processes), maxNamedWaiters)]
	p.Problem += "; the same wait holds up " + strings.Join(named, ", ")
	if rest := len(p.Processes) - len(named); rest > 0 {
		p.Problem += fmt.Sprintf(" and %d more", rest)
	}
	return p
}
