package api

import (
	"context"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/caller"
)

type latestProblemsKey struct{}

// WithLatestProblems returns a context in which ops.apps and ops.why use the latest list of problems, and do not wait
// for a new one. It is for callers that watch the list.
func WithLatestProblems(ctx context.Context) context.Context {
	return context.WithValue(ctx, latestProblemsKey{}, true)
}

// listCallerProblems returns the current list of problems, reduced to what the caller may see.
func (o *operations) listCallerProblems(ctx context.Context) (list doctor.List) {
	switch {
	case o.problems == nil:
	case ctx.Value(latestProblemsKey{}) != nil:
		list = o.problems.Latest()
	default:
		list = o.problems.Refresh(ctx)
	}
	client := caller.From(ctx)
	list.Problems = slices.DeleteFunc(list.RedactedFor(client).Problems, func(p doctor.Problem) bool {
		return !p.IsVisibleTo(client)
	})
	return list
}

func newProblems(found []doctor.Problem) (problems []ops.Problem) {
	for _, p := range found {
		problems = append(problems, newProblem(p))
	}
	return problems
}

// insertProblems returns the text of ops.why with the problems after its first n lines. It drops the later lines that
// a problem repeats. unknown has the nodes whose findings are not known.
func insertProblems(text string, n int, problems []doctor.Problem, unknown []string) string {
	old := strings.Split(text, "\n")
	lines := slices.Clone(old[:n])
	for _, p := range problems {
		lines = append(lines, newProblem(p).LinesWithNode()...)
	}
	for _, line := range old[n:] {
		if line == "" || !slices.ContainsFunc(problems, func(p doctor.Problem) bool { return coversLine(p, line) }) {
			lines = append(lines, line)
		}
	}
	text = strings.Join(lines, "\n")
	if len(unknown) == 0 {
		return text
	}
	summary := cutSummary(text)
	return summary + "\n" + ops.UnknownLine(unknown) + text[len(summary):]
}

// summaryLines returns the lines of the text of ops.why that precede the causes, without those that a problem repeats.
func summaryLines(text string, problems []doctor.Problem, unknown []string) (lines []string) {
	for i, line := range strings.Split(cutSummary(text), "\n") {
		if i == 0 || !slices.ContainsFunc(problems, func(p doctor.Problem) bool { return coversLine(p, line) }) {
			lines = append(lines, line)
		}
	}
	if len(unknown) > 0 {
		lines = append(lines, ops.UnknownLine(unknown))
	}
	return lines
}

// coversLine reports whether a line of ops.why adds nothing to the problem.
func coversLine(p doctor.Problem, line string) bool {
	return line == p.Problem || line == p.Problem+": "+p.Hint || slices.Contains(p.Evidence, line)
}
