package view

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// The summary, the problems and the history of a process are each complete, so all of them may quote the same cause.
// The functions in this file remove the later quotes.

// splitClauses splits a text at the punctuation with which the daemon joins causes.
func splitClauses(text string) []string {
	return strings.Split(strings.NewReplacer(": ", "\n", ", ", "\n", "; ", "\n").Replace(text), "\n")
}

// cutCause splits a text such as "web is FATAL: cause" into the parts before and after the clauses that repeat the
// headline. If no such clause follows the first part, subject is the whole text.
func cutCause(text, headline string) (subject, rest string, isRepeat bool) {
	subject, rest, _ = strings.Cut(text, ": ")
	// A sentence that ends with the cause keeps its first clause.
	if _, cause, ok := strings.Cut(headline, ": "); ok && rest != cause && strings.HasSuffix(text, " "+cause) {
		if first, _, hasMore := strings.Cut(subject, ", "); hasMore {
			return first + "; the cause is above", "", true
		}
	}
	for _, clause := range splitClauses(headline)[1:] {
		after, ok := strings.CutPrefix(rest, clause)
		endsClause := after == "" || strings.ContainsAny(after[:1], ",;:") || strings.HasPrefix(after, " (")
		if ok && endsClause {
			rest, isRepeat = strings.TrimLeft(after, ",;: "), true
		}
	}
	if !isRepeat {
		return text, "", false
	}
	return subject, rest, true
}

// joinCause joins the parts that cutCause has left. A remark in parentheses still needs something to refer to.
func joinCause(subject, rest string) string {
	switch {
	case rest == "":
		return subject
	case strings.HasPrefix(rest, "("):
		return subject + ": as above " + rest
	}
	return subject + ": " + rest
}

// shortenRecord removes the headline's cause from the text of a record. It keeps the clauses that the summary lacks.
func shortenRecord(text string, summary []string) string {
	subject, rest, _ := cutCause(text, summary[0])
	shown := strings.Join(summary, "\n")
	clauses := slices.DeleteFunc(strings.Split(rest, ", "), func(clause string) bool {
		_, value, hasLabel := strings.Cut(clause, ": ")
		isValueShown := hasLabel && strings.Contains(shown, value)
		return strings.Contains(shown, clause) || isValueShown
	})
	return joinCause(subject, strings.Join(clauses, ", "))
}

// shortenProblem avoids repeating the headline's cause. It removes that cause from the problem's text and from the
// evidence about the named process.
func shortenProblem(p ops.Problem, name, headline string) ops.Problem {
	subject, rest, _ := cutCause(p.Problem, headline)
	p.Problem = joinCause(subject, rest)
	var evidence []string
	for _, line := range p.Evidence {
		switch subject, rest, isRepeat := cutCause(line, headline); {
		case !isRepeat || !strings.HasPrefix(subject, name):
			evidence = append(evidence, line)
		case rest != "":
			evidence = append(evidence, joinCause(subject, rest))
		}
	}
	p.Evidence = evidence
	return p
}

// withoutRepeats returns an explanation in which the problems do not repeat the headline, and the rest of the summary
// does not repeat their evidence.
func withoutRepeats(e Explanation) Explanation {
	if len(e.Summary) == 0 {
		return e
	}
	headline, details := e.Summary[0], slices.Clone(e.Summary[1:])
	var problems []ops.Problem
	hasUnloadedChange := slices.ContainsFunc(e.Notes, func(n ops.ConfigNote) bool { return n.Command != "" })
	for _, p := range e.Problems {
		if p.Check == "changed" && hasUnloadedChange {
			continue
		}
		p = shortenProblem(p, e.Name, headline)
		details = slices.DeleteFunc(details, func(line string) bool {
			label, output, _ := strings.Cut(line, ": ")
			isOfReplica := strings.HasPrefix(label, e.Name)
			return output != "" && !isOfReplica && slices.Contains(p.Evidence, output)
		})
		problems = append(problems, p)
	}
	e.Causes = slices.Clone(e.Causes)
	for i, r := range e.Causes {
		e.Causes[i].Text = shortenRecord(r.Text, e.Summary)
	}
	e.Summary, e.Problems = append([]string{headline}, details...), problems
	return e
}
