package lint

import (
	"errors"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/shell"
)

// usesShell reports whether the shell option applies to the commands of the section.
func (p *program) usesShell() bool {
	if v, _ := p.option("shell"); v.Text != "" || p.app == nil {
		return p.is("shell", true)
	}
	return p.source.section(p.app.section()).is("shell", true)
}

// shellAdvice says how to give a command a shell. Outside an app, the advice also works with Supervisor.
func (p *program) shellAdvice() string {
	switch {
	case p.app == nil:
		return `wrap the command in /bin/sh -c "..."`
	case isProgram(config.SectionKind(p.name)):
		return "set shell=true"
	}
	return "set shell=true in [" + p.app.section() + "]"
}

// orShell adds the shell option to the advice for a command of an app.
func (p *program) orShell(advice string) string {
	if p.app == nil {
		return advice
	}
	return advice + ", or " + p.shellAdvice()
}

// isMainCommand reports whether the selected command is the one that the daemon supervises.
func (p *program) isMainCommand() bool {
	return p.key == "command" && isProgram(config.SectionKind(p.name))
}

// bashWords maps the commands that bash has, and a POSIX shell lacks, to a hint for the fix.
var bashWords = map[string]string{
	"source":    `write ". ./FILE"`,
	"[[":        `write "[ ... ]"`,
	"declare":   "write NAME=value",
	"typeset":   "write NAME=value",
	"let":       "write NAME=$((...))",
	"pushd":     "use cd",
	"popd":      "use cd",
	"mapfile":   "use read",
	"readarray": "use read",
	"shopt":     "leave it out",
	"disown":    "leave it out",
}

const bashMessage = "%s needs bash, but shell=true runs " + shell.Path + ": %s, or put the line into a bash script"

// checkSemicolonComment warns about any comment that begins with ";" after a shell command. Any word can name a
// program, so such a comment cannot be distinguished from a command that was cut off.
func (p *program) checkSemicolonComment() bool {
	for _, c := range p.inlineComments(p.key) {
		if c.sign == ";" && c.kept != "" && strings.TrimSpace(c.text) != "" {
			return p.warn(p.key, "a ; after a space begins a comment, so the shell does not get the rest of the line: "+
				"join commands with &&, remove the space, or begin a real comment with #")
		}
	}
	return false
}

// executedPath returns the path of the file that a simple command executes. It returns "" if the shell expands the
// name or searches PATH for it.
func executedPath(words []word) string {
	if len(words) > 1 && words[0].text == "exec" {
		words = words[1:]
	}
	if words[0].isExpanded() || !strings.Contains(words[0].text, "/") {
		return ""
	}
	return words[0].text
}

// checkShellCommand is checkCommand for a command that the shell reads.
func (p *program) checkShellCommand() {
	if p.checkTruncatedByComment() || p.checkSemicolonComment() || p.checkTypography() {
		return
	}
	script, err := shell.Parse(p.command.Text)
	if err != nil {
		if !errors.Is(err, shell.ErrTooLong) {
			p.warn(p.key, "a POSIX shell cannot read the command (%v): correct it, or put it into a script", err)
		}
		return
	}
	mayHaveMoved := false // An earlier command may have changed the directory.
	for i, text := range script.Commands {
		command := *p
		command.words, _ = split(strings.ReplaceAll(text, "\\\n", ""))
		if len(command.words) == 0 || p.checkWindowsPath(text) {
			continue
		}
		name := command.words[0].text
		isExpanded := slices.ContainsFunc(command.words[:min(2, len(command.words))], word.isExpanded)
		file := executedPath(command.words)
		switch {
		case strings.HasPrefix(name, "-"):
			p.warn(p.key, "a line begins with an option, but the shell runs that line as a new command: "+
				"end the line before it with a backslash")
		case bashWords[name] != "":
			p.warn(p.key, bashMessage, name, bashWords[name])
		case name == "set" && slices.ContainsFunc(command.words, func(w word) bool { return w.text == "pipefail" }):
			p.warn(p.key, bashMessage, "pipefail", "leave it out")
		// Anything before a command may change the directory, PATH or the files.
		case p.app != nil && i == 0 && strings.HasPrefix(p.command.Text, text) && !isExpanded && !shell.IsBuiltin(name):
			command.checkAppExecutable()
		case strings.HasPrefix(file, "/"), file != "" && !mayHaveMoved:
			command.checkFormat(file)
		}
		mayHaveMoved = mayHaveMoved || slices.Contains([]string{"cd", "eval"}, name)
		if i == len(script.Commands)-1 && p.isMainCommand() {
			command.warnIfDaemonizes()
		}
	}
	if schedule, _ := p.option("schedule"); script.EndsInPipeline && p.isMainCommand() && schedule.Text == "" {
		p.warn(p.key, "a pipeline cannot stop gracefully, because a signal that reaches the program also ends the "+
			"other commands and breaks the pipe: run the program alone, and let the daemon log its output")
	}
	if p.isMainCommand() && script.EndsInBackground {
		p.warn(p.key, backgroundMessage)
	}
}
