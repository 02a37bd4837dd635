package rolloutview

import (
	"regexp"
	"strings"
	"sync"
)

// This file parses the progress lines. Their wording must match earlier releases: scripts read them, and the nodes of
// a mixed cluster exchange their notes as plain text. A line that is not recognized here is printed unchanged.

// noteKind classifies the text that follows "NODE: " in a progress line.
type noteKind int

const (
	noteOther       noteKind = iota
	noteState                // The note repeats the state of the node.
	noteProcesses            // The note lists the processes that the node has started and checked.
	noteWait                 // The note says what the node is waiting for.
	noteFailedCheck          // The note is a wait that quotes the response to a failed health check.
)

const waitPrefix = "waiting for "

// processList matches a note such as "restarted web_0, web_1; judged web_0, web_1".
var processList = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^((wrote|restarted|started|judged) \S+(, \S+)*( and \d+ more)?(; |$))+$`)
})

func classifyNote(note string) noteKind {
	switch {
	case note == "changing", note == "good", note == "going back":
		return noteState
	case note == "no process was restarted or judged", processList().MatchString(note):
		return noteProcesses
	case !strings.HasPrefix(note, waitPrefix):
		return noteOther
	case strings.Contains(note, " (last answer: "), strings.Contains(note, " (last response: "):
		return noteFailedCheck
	}
	return noteWait
}

// awaitedProcess returns the process that a wait concerns, or "" if the wait concerns the whole node.
func awaitedProcess(wait string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(wait, waitPrefix), " ")
	if name == "the" {
		return ""
	}
	return name
}

// shortenProcessList omits the checked processes from a note of the kind noteProcesses, unless it lists nothing else.
func shortenProcessList(note string) string {
	note, _, _ = strings.Cut(note, "; judged ")
	if names, ok := strings.CutPrefix(note, "judged "); ok {
		return "checked " + names
	}
	return reword(note)
}

var ordinaryWords = sync.OnceValue(func() *strings.Replacer {
	return strings.NewReplacer(
		" or judged", " or checked",
		" not judged", " not checked",
		" had judged", " had checked",
		" has judged", " has checked",
		" is withdrawn, but not all", " was canceled, but not all",
		" is withdrawn", " was rolled back",
		" already withdrawn", " already rolled back",
		"waiting for the soak of ", "waiting for the observation period (--soak) of ",
	)
})

// reword replaces the daemon's terms with ordinary words. It keeps all lines after the first, which may quote a program.
func reword(text string) string {
	first, _, _ := strings.Cut(text, "\n")
	rest := text[len(first):]
	if program, ok := strings.CutSuffix(first, ": no requests"); ok {
		first = program + " received no requests from visitors while it was checked"
	}
	return ordinaryWords().Replace(first) + rest
}

// rewordState translates a note of the kind noteState, for a daemon that does not report the states of its nodes.
func rewordState(note string) string {
	return map[string]string{"changing": "updating", "good": "healthy", "going back": "rolling back"}[note]
}
