package survey

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// A Message describes some findings that have the same remedy. Both fields are clauses.
type Message struct {
	Place           Place
	Problem, Remedy string
}

// String returns the message as one line.
func (m Message) String() string { return m.Problem + ": " + m.Remedy }

// Explain returns the messages about the findings for which a command takes an action.
func (s Survey) Explain(c Command, a Action) (messages []Message) {
	findings := s.Select(c, a)
	for len(findings) > 0 {
		first, count := findings[0], 1
		for count < len(findings) && findings[count].Place == first.Place && findings[count].Remedy == first.Remedy {
			count++
		}
		m := Message{Place: first.Place, Problem: s.describeProblem(c, findings[:count]), Remedy: s.advise(c, a, first)}
		if len(first.Items) > 0 {
			m.Remedy += ", or set disposable=" + s.extendDisposable(findings[:count]) + " if you can afford to lose that"
		}
		messages = append(messages, m)
		findings = findings[count:]
	}
	if len(s.RunFiles) > 0 && table[c][InHome].other == a {
		messages = append(messages, s.explainRunFiles(c))
	}
	return messages
}

// RunFilesNote says where the files in Survey.RunFiles come from.
const RunFilesNote = "created or changed during supervisorctl run, by that command or by the app"

func (s Survey) explainRunFiles(c Command) Message {
	files := Describe(s.RunFiles)
	m := Message{Place: InHome}
	switch {
	case c.SwitchesVersion():
		m.Problem = "user: this version has another HOME, without " + files
		m.Remedy = "copy the files that the app needs to the new HOME"
	case c == DataSave:
		m.Problem = fmt.Sprintf("the archive of %s lacks %s on %s", s.App, files, s.Node)
		m.Remedy = "keep the files that the app needs in a shared path, and delete the others"
	case c == Relocate:
		m.Problem = "nodes: the app would run on other nodes without " + files
		m.Remedy = "copy the files that the app needs to its new node"
	default:
		m.Problem = fmt.Sprintf("%s leaves %s behind on %s", s.App, files, s.Node)
		m.Remedy = "copy the files that the app needs to its new node"
	}
	m.Problem += " (" + RunFilesNote + ")"
	return m
}

// Lines is like Explain, but returns each message as one line.
func (s Survey) Lines(c Command, a Action) (lines []string) {
	for _, m := range s.Explain(c, a) {
		lines = append(lines, m.String())
	}
	return lines
}

func (s Survey) describeProblem(c Command, findings []Finding) string {
	files := Describe(findings)
	switch place := findings[0].Place; {
	case c == Relocate:
		return "nodes: the app would run on other nodes without " + files
	case c == Replaced:
		return "the previous version has written " + files
	case c == Withdrawn:
		return "the withdrawn version has written " + files
	case c == Doctor:
		return fmt.Sprintf("the app %s has written %s outside its shared paths", s.App, files)
	case c == Drain:
		return fmt.Sprintf("%s has written %s on %s, which other nodes do not have", s.App, files, s.Node)
	case !c.SwitchesVersion() && findings[0].Kind == WrittenSQLite:
		return fmt.Sprintf("%s has written %s on %s, which is missing from its saves, copies and moves",
			s.App, files, s.Node)
	case !c.SwitchesVersion():
		return fmt.Sprintf("%s has written files outside its data, which stay behind in %q on %s", s.App,
			listPaths(findings), s.Node)
	case place == InVersion:
		return "the app has written " + files + ", which other versions do not see"
	case place == InHome:
		return "user: the app has written " + files + ", but this version has another HOME"
	}
	return "the app uses " + files + ", which this version does not list in shared or state_directory"
}

// advise returns a clause that says how to keep the files of a finding.
func (s Survey) advise(c Command, a Action, f Finding) string {
	move := "use supervisorctl data move " + s.App + " NODE"
	if c == Relocate {
		move = "deploy with both nodes in nodes=, and " + move
	}
	remedy := f.Remedy
	movesApp := c == Drain || c == Relocate || c == DataMove
	switch {
	case a == Warn && movesApp: // The app moves before the user can act.
		return "copy the files that the app needs to its new node, and keep such files in a shared path of a sticky app"
	case remedy != "":
	case f.Place == InData && s.HasOtherNodes: // data move would set this node's data aside.
		return "copy the files that the app needs to its other nodes, and set sticky=false"
	case f.Place == InData:
		return move + ", or set sticky=false if each node may have its own data"
	case f.Place == BehindLink:
		remedy = "move the data into the folder shared, or mount its volume there"
	default:
		remedy = "add a folder to the option shared, such as shared=data/, and deploy. Then stop the app, " +
			"move these files into that folder, and set the new path in the app's own settings"
	}
	if c == Drain || c == Relocate {
		remedy += "; then " + move
	}
	return remedy
}

// AdviseReturn returns a clause that says how a sticky app gets back the data that it has left on a node.
func AdviseReturn(app, node string) string {
	return fmt.Sprintf("run supervisorctl data move %s %s, and then the data restore that it prints for %[2]s, "+
		"which sets the newer data aside", app, node)
}

// AdviseWaiver returns a sentence that says how an app can run without the files on its lost data node. names is a
// result of ListNames.
func AdviseWaiver(names []string) string {
	if len(names) > maxListed {
		names = append(names[:maxListed:maxListed], "...")
	}
	return fmt.Sprintf("If the app can do without its files there (%s), deploy a version that lists them in disposable, "+
		"or has sticky=false", Printable(strings.Join(names, ", ")))
}

// maxListed limits the findings that a message names.
const maxListed = 20

// Describe names the files of some findings in a phrase.
func Describe(findings []Finding) string {
	var phrases []string
	if databases := Paths(findings, WrittenSQLite); len(databases) > 0 {
		phrases = append(phrases, DescribeDatabases(databases))
	}
	if others := listPaths(slices.DeleteFunc(slices.Clone(findings), Finding.isSQLite)); others != "" {
		phrases = append(phrases, Printable(others))
	}
	return strings.Join(phrases, ", and ")
}

func (f Finding) isSQLite() bool { return f.Kind == WrittenSQLite }

func listPaths(findings []Finding) string {
	var paths []string
	for _, f := range findings[:min(len(findings), maxListed)] {
		if f.Count > 1 {
			f.Path += fmt.Sprintf(" (one of %d files)", f.Count)
		}
		paths = append(paths, f.Path)
	}
	if len(findings) > maxListed {
		paths = append(paths, "...")
	}
	return strings.Join(paths, ", ")
}

// DescribeDatabases names some SQLite databases in a phrase.
func DescribeDatabases(paths []string) string {
	if len(paths) == 1 {
		return "the SQLite database " + Printable(paths[0])
	}
	return "the SQLite databases " + Printable(strings.Join(paths[:min(len(paths), maxListed)], ", "))
}

// extendDisposable returns the value of the option disposable that also covers some findings.
func (s Survey) extendDisposable(findings []Finding) string {
	patterns := slices.Clone(s.Disposable)
	for _, f := range findings {
		for _, item := range f.Items {
			pattern := "/" + strings.Map(maskSpecial, item)
			patterns = slices.DeleteFunc(patterns, func(p string) bool {
				return p == pattern || p == "!"+item || p == "!"+pattern
			})
			patterns = append(patterns, pattern)
		}
	}
	return FormatOption(patterns)
}

// maskSpecial replaces the characters that have a meaning in a pattern or in the app's file by a wildcard.
func maskSpecial(r rune) rune {
	if r <= ' ' || strings.ContainsRune(`,;*[]\"'`+"`\x7f", r) {
		return '?'
	}
	return r
}

// FormatOption returns a list as the value of an option.
func FormatOption(items []string) string {
	return Printable(strings.ReplaceAll(strings.Join(items, ","), "%", "%%"))
}

// Printable quotes a name that could disturb a terminal or a log. A visitor may have chosen the name.
func Printable(name string) string {
	if strconv.CanBackquote(name) && !strings.ContainsFunc(name, unicode.IsControl) {
		return name
	}
	return strconv.Quote(name)
}
