package rolloutview

import (
	"regexp"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// This file derives the facts of the notes that an older daemon has written or forwarded. Its strings are frozen
// copies of that daemon's wording. A line that is not recognized here is printed unchanged.

const waitPrefix = "waiting for "

// processList matches a note such as "restarted web_0, web_1; judged web_0, web_1".
var processList = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^((wrote|restarted|started|judged) \S+(, \S+)*( and \d+ more)?(; |$))+$`)
})

// parseLine returns the note for a progress line. cause is the line that says why the roll-out has failed, or "".
func parseLine(line, cause string) progress.Note {
	node, text, _ := strings.Cut(line, ": ")
	note := progress.New(classifyNote(text), text).On(node)
	switch {
	case note.Kind == progress.KindMessage, node == "", line == cause:
		return progress.Message(line).DisplayedAs(reword(line))
	case note.Kind == progress.KindState:
		return note.DisplayedAs(rewordState(text))
	case note.Kind == progress.KindActions:
		return note.DisplayedAs(shortenProcessList(text))
	}
	note.Process = awaitedProcess(text)
	return note.DisplayedAs(reword(text))
}

// classifyNote returns the kind of the text that follows "NODE: " in a progress line.
func classifyNote(note string) progress.Kind {
	switch {
	case note == "changing", note == "good", note == "going back":
		return progress.KindState
	case note == "no process was restarted or judged", processList().MatchString(note):
		return progress.KindActions
	case !strings.HasPrefix(note, waitPrefix):
		return progress.KindMessage
	case strings.Contains(note, " (last answer: "), strings.Contains(note, " (last response: "):
		return progress.KindFailedCheck
	}
	return progress.KindWait
}

// awaitedProcess returns the process that a wait concerns, or "" if the wait concerns the whole node.
func awaitedProcess(wait string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(wait, waitPrefix), " ")
	if name == "the" {
		return ""
	}
	return name
}

// shortenProcessList omits the checked processes from a note of KindActions, unless it lists nothing else.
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

// rewordState translates a note of KindState.
func rewordState(note string) string {
	return map[string]string{"changing": "updating", "good": "healthy", "going back": "rolling back"}[note]
}
