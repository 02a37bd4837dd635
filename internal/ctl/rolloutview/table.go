package rolloutview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// urgency orders the nodes if the screen cannot show them all. It also selects the colour.
type urgency int

const (
	failed urgency = iota
	busy
	idle
	succeeded
)

var colours = map[urgency]ansi.BasicColor{failed: ansi.Red, busy: ansi.Yellow, succeeded: ansi.Green}

// label is the text for the state of a node.
type label struct {
	text    string
	urgency urgency
}

var labels = map[string]label{
	"waiting":      {text: "queued", urgency: idle},
	"changing":     {text: "updating", urgency: busy},
	"healthy":      {text: "healthy", urgency: succeeded},
	"changed":      {text: "done", urgency: succeeded},
	"left_out":     {text: "skipped", urgency: failed},
	"failed":       {text: "failed", urgency: failed},
	"unchanged":    {text: "unchanged", urgency: idle},
	"rolling_back": {text: "rolling back", urgency: busy},
	"rolled_back":  {text: "rolled back", urgency: idle},
}

var headings = map[ops.RolloutPhase]string{
	ops.PhasePreparing:   "Preparing the new version",
	ops.PhaseMigrating:   "Running prepare_once",
	ops.PhaseChecking:    "Checking the processes on all nodes",
	ops.PhaseFinishing:   "Finishing",
	ops.PhaseRollingBack: "Rolling back",
	ops.PhaseRemoving:    "Removing the app",
}

// entry is the text of one row, before the layout.
type entry struct {
	label
	name    string
	details []string
}

// Heading describes the running roll-out in a few words.
func (v *View) Heading() string {
	if heading := headings[v.phase]; heading != "" {
		return heading
	}
	done := 0
	for _, r := range v.rows {
		if labels[r.State].urgency == succeeded {
			done++
		}
	}
	if len(v.rows) <= 1 {
		return "Rolling out"
	}
	return fmt.Sprintf("Rolling out: %d of %d nodes done", done, len(v.rows))
}

// Status returns the table of a running roll-out. If the nodes need more than the given rows, the table begins with the
// failed and the busy nodes, and its last line counts the nodes that do not fit.
func (v *View) Status(columns, rows int) []string {
	hasBegun := slices.ContainsFunc(v.rows, func(r *row) bool { return r.State != "waiting" && r.State != "left_out" })
	var entries []entry
	for _, r := range v.rows {
		e := r.describe()
		switch {
		case r.State == "waiting" && v.phase == ops.PhasePreparing:
			e.label = label{text: "preparing", urgency: busy}
		case r.State == "changing" && v.phase == ops.PhaseRemoving:
			e.text = "removing"
		case r.wait.Text == "", r.State == "left_out", e.urgency == idle && hasBegun: // No wait is current.
		default:
			e = r.describeWait(v.phase)
		}
		entries = append(entries, e)
	}
	return v.fitEntries(entries, columns, rows)
}

// Summary returns the table of a roll-out that has ended. It shortens the table as Status does.
func (v *View) Summary(columns, rows int) []string {
	var entries []entry
	for _, r := range v.rows {
		entries = append(entries, r.describe())
	}
	return v.fitEntries(entries, columns, rows)
}

func (r *row) describe() entry {
	e := entry{name: console.Sanitize(r.Name), label: cmp.Or(labels[r.State], label{text: console.Sanitize(r.State)})}
	if e.urgency == succeeded && len(r.actions) > 0 {
		e.details = []string{r.describeActions()}
	}
	return e
}

// describeActions joins the node's actions. It says that nothing was done only if that is true of every step.
func (r *row) describeActions() string {
	var texts []string
	for _, note := range r.actions {
		if !note.IsEmptySummary() {
			texts = append(texts, describeNote(note))
		}
	}
	return cmp.Or(strings.Join(texts, "; "), describeNote(r.actions[0]))
}

func (r *row) describeWait(phase ops.RolloutPhase) entry {
	e := r.describe()
	switch {
	case e.urgency == idle:
		e.label = label{text: "preparing", urgency: busy}
	case e.urgency == succeeded && phase == ops.PhaseFinishing:
		e.label = label{text: "finishing", urgency: busy}
	case e.urgency == succeeded:
		e.label = label{text: "checking", urgency: busy}
	}
	e.details = []string{r.wait.DisplayText()}
	if r.earlierWait.Text != "" {
		e.details = append(e.details, "earlier: "+r.earlierWait.DisplayText())
	}
	return e
}

func (v *View) fitEntries(entries []entry, columns, rows int) []string {
	if all := slices.Concat(v.formatEntries(entries, columns)...); len(all) <= rows {
		return all
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.urgency, b.urgency) })
	var lines []string
	for i, block := range v.formatEntries(entries, columns) {
		if i > 0 && len(lines)+len(block) >= rows {
			return append(lines, "  and "+countByLabel(entries[i:]))
		}
		lines = append(lines, block...)
	}
	return lines
}

// countByLabel returns a text such as "12 more: 9 queued, 3 healthy".
func countByLabel(entries []entry) string {
	var texts []string
	counts := map[string]int{}
	for _, e := range entries {
		if counts[e.text] == 0 {
			texts = append(texts, e.text)
		}
		counts[e.text]++
	}
	for i, text := range texts {
		texts[i] = fmt.Sprintf("%d %s", counts[text], text)
	}
	return fmt.Sprintf("%d more: %s", len(entries), strings.Join(texts, ", "))
}

// formatEntries returns the lines of each entry. The details are wrapped instead of cut off, because the response to a
// health check is at their end. On a narrow screen, they begin below the name.
func (v *View) formatEntries(entries []entry, columns int) (blocks [][]string) {
	const minDetailWidth = 36
	nameWidth, labelWidth := 0, 0
	for _, e := range entries {
		nameWidth = max(nameWidth, ansi.StringWidth(e.name))
		labelWidth = max(labelWidth, len(e.text))
	}
	for _, e := range entries {
		head := fmt.Sprintf("  %-*s  %s", nameWidth, e.name, v.paint(e.label))
		prefix := head + strings.Repeat(" ", labelWidth-len(e.text)+2)
		var block []string
		if len(e.details) == 0 || columns-ansi.StringWidth(prefix) < minDetailWidth {
			block, prefix = []string{head}, "    "
		}
		for _, detail := range e.details {
			block = append(block, console.WrapAfter(prefix, console.Sanitize(detail), columns)...)
			prefix = strings.Repeat(" ", ansi.StringWidth(prefix))
		}
		blocks = append(blocks, block)
	}
	return blocks
}

func (v *View) paint(l label) string {
	if colour, ok := colours[l.urgency]; ok && v.HasColours {
		return ansi.Style{}.ForegroundColor(colour).Styled(l.text)
	}
	return l.text
}
