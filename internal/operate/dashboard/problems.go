package dashboard

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/node"
)

const (
	// problemsTimeout limits how long a page waits for a new list of problems. A later list arrives by the stream.
	problemsTimeout = time.Second
	// problemsMaxAge is the age at which a list of problems no longer describes the present.
	problemsMaxAge = time.Minute
)

// ProblemList is the daemon's list of problems.
type ProblemList struct {
	Items   []ProblemRow `json:"items"`   // most severe first
	Unknown []string     `json:"unknown"` // nicks of the nodes whose own findings are not known
	Known   bool         `json:"known"`   // false while there is no recent list
}

// ProblemRow is a [doctor.Problem] for the pages.
type ProblemRow struct {
	Key       string      `json:"key"`
	Check     string      `json:"check"`
	Failure   bool        `json:"failure"` // false if nothing has failed yet
	Name      string      `json:"name"`
	App       string      `json:"app"`
	Processes []string    `json:"processes"`
	Node      string      `json:"node"` // nick of the affected node; empty for a problem of the cluster
	At        string      `json:"at"`   // the node on which the process has the problem, if there is only one
	Text      string      `json:"text"`
	Hint      string      `json:"hint"`
	Since     float64     `json:"since"`
	Impact    string      `json:"impact"`
	Evidence  []string    `json:"evidence"`
	Quoted    int         `json:"quoted"` // the number of leading lines of Evidence that quote a failed roll-out
	Change    *LastChange `json:"change"` // null if no change is related
	Command   string      `json:"command"`
	// IsBehindStep is true if a start of the affected processes alone would pass a step.
	IsBehindStep bool `json:"behind_step"`
	// IsImpactCount is true if Impact is a count of replicas. The pages then show the newer count from
	// [CountByProgram] instead.
	IsImpactCount bool `json:"impact_is_count"`

	// Origin and RequiresLogin are the fields of [doctor.Origin].
	Origin        string `json:"origin"`
	RequiresLogin bool   `json:"requires_login"`
	// Consequences replace the row for a user who may not see it.
	Consequences []ProblemRow `json:"consequences,omitempty"`
}

// LastChange is the action of a user that may have caused a ProblemRow.
type LastChange struct {
	Kind    string  `json:"kind"` // deploy, secret or scale
	Time    float64 `json:"time"`
	Summary string  `json:"summary"`
}

func newProblemList(found doctor.List) ProblemList {
	if time.Since(found.Time) > problemsMaxAge {
		return ProblemList{Items: []ProblemRow{}, Unknown: []string{}}
	}
	items := make([]ProblemRow, len(found.Problems))
	for i, p := range found.Problems {
		items[i] = newProblemRow(p)
	}
	return ProblemList{Items: items, Unknown: list(found.Unknown), Known: true}
}

func newProblemRow(p doctor.Problem) ProblemRow {
	shown := ProblemRow{
		Key:       p.Key(),
		Check:     string(p.Check),
		Failure:   p.IsFailure(),
		Name:      p.Name,
		App:       p.App,
		Processes: list(p.Processes),
		At:        p.At,
		Text:      p.Problem,
		Hint:      p.Hint,
		Since:     node.Wall(p.Since),
		Impact:    p.Impact,
		Evidence:  list(p.Evidence),
		Quoted:    p.QuotedLines,
		Command:   p.Command,

		IsBehindStep:  p.IsBehindStep,
		IsImpactCount: p.IsImpactCount(),
		Origin:        p.Origin.Node,
		RequiresLogin: p.Origin.RequiresLogin,
	}
	if !p.ConcernsCluster() {
		shown.Node = p.Node
	}
	if c := p.Change; c != nil {
		shown.Change = &LastChange{Kind: string(c.Kind), Time: node.Wall(c.Time), Summary: c.Summary}
	}
	for _, consequence := range p.Consequences {
		consequence.Origin = p.Origin
		shown.Consequences = append(shown.Consequences, newProblemRow(consequence))
	}
	return shown
}

// filterProblems reduces a list to what the user may see, without changing its shared slices. A node whose own problem
// is withheld becomes unknown.
func (o accessFilter) filterProblems(l *ProblemList) {
	kept := []ProblemRow{}
	for _, p := range l.Items {
		subject := doctor.Problem{Name: p.Name, App: p.App}
		origin := doctor.Origin{Node: p.Origin, RequiresLogin: p.RequiresLogin}
		switch {
		case !subject.IsVisibleTo(o.Caller):
			consequences := ProblemList{Items: p.Consequences}
			o.filterProblems(&consequences)
			kept = append(kept, consequences.Items...)
		case origin.Admits(o.Caller):
			kept = append(kept, p)
		case p.Node == "":
			p.Evidence, p.Consequences = []string{}, nil
			kept = append(kept, p)
		case !slices.Contains(l.Unknown, p.Node):
			l.Unknown = append(slices.Clip(l.Unknown), p.Node)
		}
	}
	l.Items = kept
}

// countFailures returns the number for the title of a page. The failures of one subject count once.
func (l ProblemList) countFailures() int {
	subjects := map[string]bool{}
	for _, p := range l.Items {
		if p.Failure {
			subjects[cmp.Or(p.Name, p.Key)] = true
		}
	}
	return len(subjects)
}

// refreshProblems collects the problems for a page that is being loaded.
func (d *Dashboard) refreshProblems(ctx context.Context) {
	if d.cfg.Problems == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, problemsTimeout)
	defer cancel()
	d.cfg.Problems.Refresh(ctx)
}

// watchProblems keeps the list of problems current until stop is called. Only streams call it, so that a dashboard
// without visitors runs no checks.
func (d *Dashboard) watchProblems() (changed <-chan struct{}, stop func()) {
	if d.cfg.Problems == nil {
		return nil, func() {}
	}
	return d.cfg.Problems.Watch()
}

// publishProblems updates d.problems and d.health, and sends the clients what has changed. The caller holds d.mu.
func (d *Dashboard) publishProblems() {
	if d.cfg.Problems == nil {
		return
	}
	d.found = d.cfg.Problems.Latest()
	problems := newProblemList(d.found)
	if !reflect.DeepEqual(problems, d.problems) {
		d.problems = problems
		d.stream.publish("change", Change{Now: now(), Problems: &problems})
	}
	d.publishHealth()
}
