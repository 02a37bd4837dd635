package listing

import (
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
)

// Problems applies Problem to a list.
func Problems(found []doctor.Problem) (problems []ops.Problem) {
	for _, p := range found {
		problems = append(problems, Problem(p))
	}
	return problems
}

// Problem converts a problem to the form that clients receive.
func Problem(p doctor.Problem) ops.Problem {
	entry := ops.Problem{
		Severity:      string(p.Severity),
		Node:          p.Node,
		Name:          p.Name,
		Check:         string(p.Check),
		Problem:       p.Problem,
		Hint:          p.Hint,
		App:           p.App,
		Processes:     p.Processes,
		Impact:        p.Impact,
		Evidence:      p.Evidence,
		Cause:         p.Cause,
		Failures:      p.Failures,
		Command:       p.Command,
		Key:           p.Key(),
		IsClusterWide: p.ConcernsCluster(),
	}
	if !p.Since.IsZero() {
		entry.Since = p.Since.Unix()
	}
	if c := p.Change; c != nil {
		entry.Change = &ops.Suspect{Kind: string(c.Kind), Time: c.Time.Unix(), Summary: c.Summary}
	}
	return entry
}
