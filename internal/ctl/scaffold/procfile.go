package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	procfileName = "Procfile"
	// releaseProcess is the line of a Procfile that runs once in each deploy.
	releaseProcess = "release"
)

// addProcfile reads the Procfile, if there is one. As on Heroku, the last line with a name wins.
func (d *draft) addProcfile() error {
	writtenAs := map[string]string{}
	for i, line := range strings.Split(d.project.read(procfileName), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") {
			continue
		}
		position := fmt.Sprintf("%s:%d", d.project.pathOf(procfileName), i+1)
		written, command, _ := strings.Cut(line, ":")
		written, command = strings.TrimSpace(written), strings.TrimSpace(command)
		name := makeValidName(written)
		if lower := strings.ToLower(name); lower == webProgram || lower == releaseProcess {
			name = lower
		}
		switch {
		case !utf8.ValidString(line) || strings.ContainsRune(line, 0):
			return fmt.Errorf("%s: the line is not UTF-8 text: save the file as UTF-8", position)
		case name == "" || strings.ContainsAny(written, " \t") || command == "" || command[0] == '#':
			return fmt.Errorf("%s: the line is not NAME: COMMAND: write it like web: ./server, or remove it", position)
		case writtenAs[name] == written:
			d.assume("The Procfile has several lines for %s, and only the last counts.", written)
			d.procfile[indexOf(d.procfile, name)].command = command
			continue
		case writtenAs[name] != "":
			return fmt.Errorf("%s: %q and %q would both become the program %s: rename one of them",
				position, writtenAs[name], written, name)
		case name == "console" || name == "rake" && strings.HasSuffix(command, "rake"):
			d.assume("The Procfile's %s is a one-off command, and is left out. Start it with supervisorctl run.", name)
			continue
		case name != written:
			d.assume("The Procfile's %q is named %s.", written, name)
		}
		writtenAs[name] = written
		d.procfile = append(d.procfile, program{name: name, command: command})
	}
	if web := indexOf(d.procfile, webProgram); web >= 0 && hasFixedPort(d.procfile[web].command) {
		d.addTask("Replace the fixed port in the command of web with $PORT, because each replica gets its own port.")
	}
	if len(d.procfile) > 0 {
		d.report.Sources = append(d.report.Sources, procfileName)
	}
	return nil
}

func hasFixedPort(command string) bool {
	return !usesPortVariable(command) && regexp.MustCompile(`(?i)(:|-p |port[ =])\d{2,5}\b`).MatchString(command)
}

func usesPortVariable(command string) bool {
	return regexp.MustCompile(`\$\{?PORT\b`).MatchString(command)
}

func (d *draft) hasProcfilePrograms() bool {
	return slices.ContainsFunc(d.procfile, func(p program) bool { return p.name != releaseProcess })
}

// procfileMentions reports whether a command of the Procfile has a word that matches a regular expression.
func (d *draft) procfileMentions(expression string) bool {
	word := regexp.MustCompile(`\b(` + expression + `)\b`)
	return slices.ContainsFunc(d.procfile, func(p program) bool { return word.MatchString(p.command) })
}
