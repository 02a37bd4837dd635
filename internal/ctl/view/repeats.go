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
	if _, cause, ok := strings.Cut(headline, ": "); ok && rest == "" && strings.HasSuffix(text, cause) {
		return splitClauses(text)[0], "", true
	}
	for _, clause := range splitClauses(headline)[1:] {
		after, ok := strings.CutPrefix(rest, clause)
		if ok && (after == "" || strings.ContainsAny(after[:1], ",;:") || strings.HasPrefix(after, " (")) {
			rest, isRepeat = strings.TrimLeft(after, ",;: "), true
		}
	}
	if !isRepeat {
		return text, "", false
	}
	return subject, rest, true
}

// shortenProblem avoids repeating the headline's cause. It removes that cause from the problem's text and from the
// evidence about the named process.
func shortenProblem(p ops.Problem, name, headline string) ops.Problem {
	subject, rest, _ := cutCause(p.Problem, headline)
	p.Problem = strings.TrimSuffix(subject+": "+rest, ": ")
	var evidence []string
	for _, line := range p.Evidence {
		switch subject, rest, isRepeat := cutCause(line, headline); {
		case !isRepeat || !strings.HasPrefix(subject, name):
			evidence = append(evidence, line)
		case rest != "":
			evidence = append(evidence, subject+": "+rest)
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
	e.Summary, e.Problems, e.Causes = append([]string{headline}, details...), problems, slices.Clone(e.Causes)
	for i, r := range e.Causes {
		e.Causes[i].Text, _, _ = cutCause(r.Text, headline)
	}
	return e
}
