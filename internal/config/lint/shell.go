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
		return `write /bin/sh -c "..." around the whole`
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

// checkShellCommand is checkCommand for a command that the shell reads.
func (p *program) checkShellCommand() {
	if p.checkTruncatedByComment() || p.checkTypography() {
		return
	}
	script, err := shell.Parse(p.command.Text)
	if err != nil {
		if !errors.Is(err, shell.ErrTooLong) {
			p.warn(p.key, "a POSIX shell cannot read the command (%v): correct it, or put it into a script", err)
		}
		return
	}
	for i, text := range script.Commands {
		command := *p
		command.words, _ = split(strings.ReplaceAll(text, "\\\n", ""))
		if len(command.words) == 0 {
			continue
		}
		name := command.words[0].text
		isExpanded := slices.ContainsFunc(command.words[:min(2, len(command.words))], func(w word) bool {
			return strings.ContainsAny(w.expands, "$`~*?[")
		})
		switch {
		case strings.HasPrefix(name, "-"):
			p.warn(p.key, "the shell takes a line that begins with an option for a new command: "+
				"end the line before it with a backslash")
		// Anything before a command may change the directory, PATH or the files.
		case p.app != nil && i == 0 && strings.HasPrefix(p.command.Text, text) && !isExpanded && !shell.IsBuiltin(name):
			command.checkAppExecutable()
		}
		if i == len(script.Commands)-1 && p.isMainCommand() {
			command.warnIfDaemonizes()
		}
	}
	switch {
	case !p.isMainCommand():
	case script.EndsInBackground:
		p.warn(p.key, backgroundMessage)
	case p.app == nil && !script.ReplacesShell() && !p.is("stopasgroup", true) && !p.is("kill_tree", true):
		p.note(p.key, "the stop signal reaches only the shell, and not its commands: set stopasgroup=true")
	}
}
