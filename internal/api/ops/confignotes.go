package ops

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

// A ConfigNote is a finding about a program in the configuration files of a node: a change that is not loaded, or a
// mistake that "supvisors check" reports.
type ConfigNote struct {
	Text string `xmlrpc:"text"`
	// Command loads the change. It is empty for a mistake, which the user has to correct in the file.
	Command string `xmlrpc:"command,omitempty"`
}

// String returns the text and the command as one line.
func (n ConfigNote) String() string {
	if n.Command == "" {
		return n.Text
	}
	return n.Text + "; run " + n.Command
}

// MergeConfigNotes returns each distinct note of several nodes once. Its text and its command name those nodes.
func MergeConfigNotes(byNode map[string][]ConfigNote) (merged []ConfigNote) {
	nodesOf := map[ConfigNote][]string{}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		for _, note := range byNode[node] {
			if nodesOf[note] == nil {
				merged = append(merged, note)
			}
			nodesOf[note] = append(nodesOf[note], node)
		}
	}
	for i, note := range merged {
		merged[i].Text = "on " + strings.Join(nodesOf[note], ", ") + ": " + note.Text
		if note.Command != "" {
			merged[i].Command += " --nodes " + shellword.Quote(strings.Join(nodesOf[note], ","))
		}
	}
	return merged
}
