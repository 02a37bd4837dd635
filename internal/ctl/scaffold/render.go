package scaffold

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"
)

// emptyPlaceholder expands to nothing. The file's syntax has no other way to write ; or # after a space.
const emptyPlaceholder = "%(here).0s"

// fileText builds the text of an app file.
type fileText struct{ bytes.Buffer }

func (f *fileText) addLine(format string, args ...any) { fmt.Fprintf(f, format+"\n", args...) }

// addOption adds an option below its comment, unless the value is empty.
func (f *fileText) addOption(name, value, comment string) {
	if value == "" {
		return
	}
	if comment != "" {
		f.addLine("# %s", comment)
	}
	if strings.Contains(value, emptyPlaceholder) {
		f.addLine("# %s expands to nothing, and keeps the next character from starting a comment.", emptyPlaceholder)
	}
	f.addLine("%s=%s", name, value)
}

func (d *draft) render() []byte {
	var exclude []string
	for _, pattern := range d.restored {
		exclude = append(exclude, "!"+pattern)
	}
	// Later patterns win, so a restored folder brings back no password and no database.
	exclude = append(exclude, d.excluded...)

	var f fileText
	f.addLine("[app:%s]", d.report.App)
	f.addOption("shell", "true", "Commands run in /bin/sh. Write %% for a percent sign.")
	f.addOption("gitignore", "true", "Deploys skip files that Git ignores or exclude lists. !PATTERN includes them.")
	f.addOption("exclude", escapePercent(strings.Join(exclude, ",")), "")
	f.addOption("environment", strings.Join(d.environment, ","), "A staging file that renames the app must repeat this.")
	f.addOption("prepare", escapeCommand(strings.Join(d.prepare, " && ")), "Each host runs this before a version starts.")
	f.addOption("prepare_once", escapeCommand(d.prepareOnce), "One host runs this in each deploy.")
	f.addOption("shared", escapePercent(strings.Join(d.shared, ",")), "These paths outlive deploys.")
	f.addOption("written_files", "refuse",
		"A deploy or drain is refused if it would lose a file that the app wrote. List such files in shared or disposable.")
	if d.isSticky {
		f.addOption("sticky", "true", "The app runs only on the host that has its data.")
		f.addOption("copy_every", "1h", "In a cluster, another host keeps a copy of the data.")
	}
	for _, p := range d.programs {
		f.addLine("\n[program:%s]", p.name)
		f.addOption("command", escapeCommand(p.command), "")
		f.addOption("static", p.static, "")
		f.addOption("fallback", p.fallback, "This page serves the routes of a single-page app.")
		switch p.kind {
		case onRequest:
			f.addOption("replicas", "0", "Set this to 1 if the program must always run.")
		case clock:
			f.addOption("exclusive", "true", "A clock must never run twice.")
		}
		switch {
		case p.static != "":
			f.addOption("domain", escapePercent(d.formatDomains()), "")
		case p.name == webProgram:
			f.addOption("environment", strings.Join(d.webEnvironment, ","), "")
			f.addOption("port", "auto", "The server must listen on $PORT.")
			f.addOption("domain", escapePercent(d.formatDomains()), "")
			if d.keepsRecordsInDatabase() {
				f.addOption("max_per_node", sharingMaxPerNode,
					"A value above 1 lets a second process serve during a deploy, even if the app has data.")
			}
			if len(d.domains) == 0 {
				f.addOption("ready_check", "tcp://127.0.0.1:%(port)d",
					"A URL such as http://127.0.0.1:%(port)d/health also catches a version that listens but fails.")
			}
		case usesPortVariable(p.command):
			f.addOption("port", "auto", "")
		}
	}
	return f.Bytes()
}

func (d *draft) formatDomains() string {
	var entries []string
	for _, entry := range d.domains {
		entries = append(entries, strings.TrimPrefix(entry.URL(), "https://"))
	}
	return strings.Join(entries, ",")
}

func escapePercent(text string) string { return strings.ReplaceAll(text, "%", "%%") }

// escapeCommand returns an option value that means the same to the shell as line. In the file, a ; or # after white
// space would start a comment.
func escapeCommand(line string) string {
	const quotes = "'\"`(){}"
	line = escapePercent(line)
	var escaped strings.Builder
	copied := 0
	for _, match := range regexp.MustCompile(`[\s\v\pZ\x1c-\x1f\x85]+[;#]`).FindAllStringIndex(line, -1) {
		start, sign := match[0], match[1]-1
		before, space, after := line[:start], line[start:sign], line[sign:]
		escaped.WriteString(line[copied:start])
		copied = sign
		mayBeQuoted := strings.ContainsAny(before, quotes) && strings.ContainsAny(after, quotes)
		if mayBeQuoted || strings.HasSuffix(before, `\`) || strings.Trim(space, " \t") != "" {
			escaped.WriteString(space + emptyPlaceholder)
		} else if line[sign] == '#' {
			return escaped.String() // The rest is a comment for the shell too.
		}
	}
	return escaped.String() + line[copied:]
}
