package why

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/state/history"
)

// whyKind classifies a line of an explanation. It decides where the line appears in the result of ops.why.
type whyKind int

const (
	whyHeadline whyKind = iota // The line names the subject and its state.
	whyDetail                  // The line is a further fact about the state.
	whyProblem                 // The line belongs to an open problem.
	whyUnknown                 // The line names the nodes whose problems are not known.
	whyNextRun                 // The line says when a job runs next.
	whyCause                   // The line belongs to a history record.
)

type whyLine struct {
	kind whyKind
	text string
}

// An explanation collects the parts of a result of ops.why. Only its method render turns them into text.
type explanation struct {
	name, state string
	lines       []whyLine
	// causes is sorted with the newest record first. If namesNodes is true, the text names the node of each record.
	causes     []history.Record
	namesNodes bool
	// problems follow the headline in the text, unless leadsWithProblems is true.
	problems          []doctor.Problem
	leadsWithProblems bool
	notes             []ops.ConfigNote
	maySharePort      bool
}

// add appends each line of the texts, which may quote the output of a program.
func (e *explanation) add(kind whyKind, texts ...string) {
	for _, text := range texts {
		for line := range strings.SplitSeq(text, "\n") {
			e.lines = append(e.lines, whyLine{kind: kind, text: line})
		}
	}
}

// setState replaces the state and all lines. The first line of the summary becomes the headline.
func (e *explanation) setState(state string, summary ...string) {
	e.state, e.lines = state, nil
	e.add(whyDetail, summary...)
	if len(e.lines) > 0 {
		e.lines[0].kind = whyHeadline
	}
}

// render returns the result of ops.why. asked is the subject as the user has named it.
func (e explanation) render(asked string, now time.Time) Why {
	w := Why{Name: e.name, State: e.state, Causes: e.causes, Problems: listing.Problems(e.problems), Notes: e.notes}
	w.MaySharePort = e.maySharePort
	e.lines = slices.Clip(e.lines)
	for i := range w.Problems {
		w.Problems[i].Hint = withoutReferral(w.Problems[i].Hint, doctor.WhyCommand(e.name))
		p := w.Problems[i]
		if p.Command == doctor.WhyCommand(asked) { // The user has just run that command.
			p.Command = ""
		}
		e.add(whyProblem, p.LinesWithNode()...)
	}
	for _, r := range e.causes {
		where := ""
		if e.namesNodes {
			where = " " + r.Node
		}
		e.add(whyCause, formatTime(r.When(), now)+where+" "+r.Text)
	}
	headline, problems := e.texts(whyHeadline), e.texts(whyProblem)
	details := append(e.withoutRepeats(whyDetail), e.texts(whyUnknown)...)
	text := slices.Concat(headline, problems, details)
	if e.leadsWithProblems {
		text = slices.Concat(problems, e.withoutRepeats(whyHeadline), details)
	}
	for _, note := range e.notes {
		text = append(text, note.String())
	}
	if len(e.causes) > 0 {
		text = slices.Concat(text, []string{""}, e.withoutRepeats(whyCause))
	}
	w.Text = strings.Join(text, "\n")
	w.Summary = slices.Concat(headline, details, e.texts(whyNextRun))
	return w
}

// withoutReferral removes the step of a hint that refers the user to a command. Semicolons separate the steps.
func withoutReferral(hint, command string) string {
	before, after, found := strings.Cut(hint, command+" ")
	if !found {
		return hint
	}
	_, laterSteps, _ := strings.Cut(after, "; ")
	return strings.TrimRight(before+laterSteps, ":; ")
}

// addUnknown names the nodes whose problems are not known, if there are any.
func (e *explanation) addUnknown(nicks []string) {
	if len(nicks) > 0 {
		e.add(whyUnknown, ops.UnknownLine(nicks))
	}
}

// texts returns the lines of one kind.
func (e *explanation) texts(kind whyKind) (texts []string) {
	for _, line := range e.lines {
		if line.kind == kind {
			texts = append(texts, line.text)
		}
	}
	return texts
}

// withoutRepeats is like texts, but omits the lines that add nothing to a problem.
func (e *explanation) withoutRepeats(kind whyKind) []string {
	return slices.DeleteFunc(e.texts(kind), func(line string) bool {
		return line != "" && slices.ContainsFunc(e.problems, func(p doctor.Problem) bool {
			repeatsText := line == p.Problem || line == p.Hint || line == p.Problem+": "+p.Hint
			return repeatsText || slices.Contains(p.Evidence, line)
		})
	})
}
