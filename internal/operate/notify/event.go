package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

// maxTitleRunes limits how much of a problem's text is stored for its closing message.
const maxTitleRunes = 200

// An event is one element of a message.
type event struct {
	history.Record
	// Problem is nil for a receiver whose section lists its events.
	Problem *problemDetails `json:"problem,omitempty"`
	// hasHeadline is as in sighting. repeatsEvidence is true if the record's text adds nothing to the problem.
	hasHeadline, repeatsEvidence bool
}

// problemDetails describes the opening or closing of a problem.
type problemDetails struct {
	// Key is the same in the opening and the closing.
	Key string `json:"key"`
	// Status is "open" or "closed".
	Status   string   `json:"status"`
	Check    string   `json:"check"`
	Summary  string   `json:"summary"`
	Severity string   `json:"severity,omitempty"`
	App      string   `json:"app,omitempty"`
	Since    string   `json:"since,omitempty"`
	Impact   string   `json:"impact,omitempty"`
	Evidence []string `json:"evidence,omitempty"`
	Change   string   `json:"change,omitempty"`
	Hint     string   `json:"cure,omitempty"`
	Command  string   `json:"command,omitempty"`
	// Description is the text of the problem in the command doctor.
	Description string `json:"description,omitempty"`

	// advice has the parts of Hint that the text of a message shows.
	advice []string
}

// toEvent describes a notice. If the history of this node has an alarm for it, the event is that record.
func (n *notice) toEvent(node string, now time.Time) event {
	r := history.Record{Time: history.FormatTime(now), Node: node, Kind: history.Problem, Event: history.EventOther}
	if e := n.closes; e != nil {
		r.Name, r.Alarm, r.Text = e.Name, config.NotifyRecovered, "resolved: "+e.Title
		details := &problemDetails{Key: n.key, Status: "closed", Check: e.Check, Summary: r.Text}
		return event{Record: r, Problem: details, hasHeadline: e.HasHeadline}
	}
	p := &n.problem
	r.Name, r.Alarm, r.Text = p.Name, n.event, n.title
	if n.alarm != nil {
		r = *n.alarm
	} else if p.Check == doctor.Lost && p.Severity == doctor.Error {
		r.Event = history.EventNodeLost
	}
	details := &problemDetails{
		Key:         n.key,
		Status:      "open",
		Check:       string(p.Check),
		Summary:     n.title,
		Severity:    string(p.Severity),
		App:         p.App,
		Since:       history.FormatTime(cmp.Or(p.Since, n.firstSeen)),
		Impact:      p.Impact,
		Evidence:    p.Evidence,
		advice:      selectAdvice(p),
		Hint:        p.Hint,
		Command:     p.Command,
		Description: p.Problem,
	}
	if p.Change != nil {
		details.Change = p.Change.Summary
	}
	repeatsEvidence := n.hasHeadline && p.HasFailures && !r.Job
	return event{Record: r, Problem: details, hasHeadline: n.hasHeadline, repeatsEvidence: repeatsEvidence}
}

// selectAdvice returns the advice that an alert shows. It returns the whole hint if the problem has no command, or is
// about an app's data, because that command only shows the data's state. A hint never appears after "Next:", because it
// may name a destructive command.
func selectAdvice(p *doctor.Problem) []string {
	if p.Command == "" || p.Check == doctor.Data {
		return []string{p.Hint}
	}
	return p.Advice
}

// closingTitle returns the text by which a closing message refers to an opening. It is "" for a failed roll-out that
// the list does not have, because nothing shows whether it was repaired.
func (n *notice) closingTitle() string {
	if !n.isListed && n.event == config.NotifyRolloutFailed {
		return ""
	}
	if title := []rune(n.title); len(title) > maxTitleRunes {
		return string(title[:maxTitleRunes]) + "…"
	}
	return n.title
}

// headline returns the first line of the event in the text of a message.
func (e *event) headline() string {
	if e.Problem != nil {
		return e.Problem.Summary
	}
	return e.Text
}

// detailLines returns the lines that follow the headline, with the last maxEvidence lines of the evidence.
func (e *event) detailLines(maxEvidence int, format textFormat) (lines []string) {
	p := e.Problem
	if p == nil {
		return nil
	}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, format.clean("  "+label+text))
		}
	}
	if e.Text != p.Summary && e.Kind != history.Problem && e.Alarm != config.NotifyFlapping && !e.repeatsEvidence {
		add("Event: ", e.Text)
	}
	if !e.hasHeadline {
		add("Impact: ", p.Impact)
	}
	lines = append(lines, quoteEvidence(p.Evidence[max(0, len(p.Evidence)-maxEvidence):], format)...)
	for _, advice := range p.advice {
		add("Advice: ", advice)
	}
	add("Last change: ", p.Change)
	if p.Command != "" || p.Hint != "" {
		add("Next: ", cmp.Or(p.Command, "supervisorctl doctor"))
	}
	return lines
}

// quoteEvidence returns the distinct lines of evidence that are not empty, between the fences of the format.
func quoteEvidence(evidence []string, format textFormat) (lines []string) {
	for _, line := range evidence {
		line = strings.TrimSpace(line)
		if quoted := format.clean("  | " + line); line != "" && !slices.Contains(lines, quoted) {
			lines = append(lines, quoted)
		}
	}
	if len(lines) == 0 || format.fence == "" {
		return lines
	}
	return slices.Concat([]string{format.fence}, lines, []string{format.fence})
}
