package lint

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/process"
)

// checkCommand looks for mistakes that keep a command from starting or from staying in the foreground.
func checkCommand(p *program) {
	text := p.command.Text
	// The command is a template that has not been rendered yet.
	if strings.Contains(text, "{{") || strings.Contains(text, "{%") {
		return
	}
	if p.usesShell() && text != "" {
		p.checkShellCommand()
		return
	}
	if _, err := split(text); err != nil {
		p.warnUnsplittable(err)
		return
	}
	if len(p.words) == 0 {
		if _, ok := p.option(p.key); ok && !p.hasAppOption("static") {
			p.warn(p.key, "the command is empty: specify the program to run")
		}
		return
	}
	for _, check := range []func(*program) bool{(*program).checkTruncatedByComment, (*program).checkTypography,
		(*program).checkShellBuiltin, func(p *program) bool { return p.checkWindowsPath(text) },
		(*program).checkShellSyntax, (*program).checkUnquotedScript} {
		if check(p) {
			return // After one syntax problem, further checks would be unreliable.
		}
	}
	if p.app != nil {
		p.checkAppExecutable()
	} else {
		p.checkExecutable()
	}
	if p.isMainCommand() {
		p.warnIfDaemonizes()
	}
}

// warnUnsplittable explains why a command cannot be split into words.
func (p *program) warnUnsplittable(err error) bool {
	if errors.Is(err, process.ErrNoEscapedCharacter) {
		return p.warn(p.key,
			"the command cannot start, because it ends with a backslash that escapes nothing: remove the backslash, "+
				"and indent the next line to continue the command")
	}
	if sign := p.unclosedBy(p.key); sign != "" {
		return p.warn(p.key,
			"the command cannot start, because its quote is not closed: a %s after a space begins a comment, "+
				"even inside quotes, so remove the space before it", sign)
	}
	return p.warn(p.key,
		"the command cannot start, because a quote is not closed: close it, "+
			"or write a backslash before a quote that is part of the text")
}

// checkTypography finds curly quotes, long dashes and no-break spaces, which often come from copied text. It
// also finds a backslash at the end of a line.
func (p *program) checkTypography() bool {
	for _, w := range p.words {
		first, _ := utf8.DecodeRuneInString(w.bare)
		switch {
		case strings.ContainsAny(w.bare, "“”„‘’"):
			return p.warn(p.key, "the command has typographic quotes, which do not work as quotes: "+
				"use plain ASCII quotes")
		case strings.ContainsRune(w.bare, '\u00a0'):
			return p.warn(p.key, "the command has a no-break space, which does not separate arguments: use a plain space")
		case first == '–' || first == '—':
			return p.warn(p.key, "%s begins with a long dash, so it is not read as an option: write - or --", w.text)
		case strings.HasPrefix(w.text, "\n") && !w.quoted() && !p.usesShell():
			return p.warn(p.key,
				"a backslash at the end of a line adds a newline to the next argument: remove the backslash, "+
					"because indentation alone continues the command")
		}
	}
	return false
}

// windowsPath matches an unquoted path with backslashes between its folders.
var windowsPath = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[\pL\w./-]+(\\[\pL\w./-]+)+$`)
})

// checkWindowsPath warns of backslashes in the program of a simple command, or in the script of an interpreter. It
// needs the command's text, because the words have lost their backslashes.
func (p *program) checkWindowsPath(command string) bool {
	for field := range strings.FieldsSeq(command) {
		if windowsPath().MatchString(field) {
			return p.warn(p.key, "%s has a backslash, which does not separate folders on Linux: write %s",
				field, strings.ReplaceAll(field, `\`, "/"))
		}
		if field != "exec" && !slices.Contains(interpreters, path.Base(field)) {
			break
		}
	}
	return false
}

// shellBuiltins maps shell builtins and keywords to a hint for the fix. An empty hint means that the command
// needs a shell.
var shellBuiltins = map[string]string{
	"cd":     "set directory instead",
	"export": "set environment instead",
	"exec":   "leave it out",
	"ulimit": "",
	"umask":  "set umask instead",
	"source": "",
	".":      "",
	"set":    "",
	"unset":  "",
	"eval":   "",
	"trap":   "",
	"alias":  "",
	"if":     "",
	"while":  "",
	"for":    "",
	"until":  "",
	"case":   "",
}

// checkShellBuiltin warns about a command that starts with a shell builtin, a keyword or a variable assignment.
func (p *program) checkShellBuiltin() bool {
	first := p.words[0]
	if name, _, ok := strings.Cut(first.bare, "="); ok && isName(name) {
		if p.app != nil { // The value may be a secret, and all users who follow a deploy see the warning.
			return p.warn(p.key, "%s=... is treated as the program name, as no shell reads the command: %s", name,
				p.orShell("set environment instead"))
		}
		_, value, _ := strings.Cut(first.text, "=")
		return p.warn(p.key,
			`%s is treated as the program name, as no shell reads the command: set environment=%s="%s" instead, `+
				`or write env before it`,
			first.text, name, value)
	}
	hint, ok := shellBuiltins[first.bare]
	if !ok {
		return false
	}
	if hint == "" || slices.ContainsFunc(p.words, func(w word) bool { return operator(w) != "" }) {
		hint = p.shellAdvice()
	} else {
		hint = p.orShell(hint)
	}
	return p.warn(p.key, "%s is a shell builtin, but no shell reads the command: %s", first.text, hint)
}

// isName reports whether s is a valid shell variable name.
func isName(s string) bool {
	for i, c := range []byte(s) {
		if c != '_' && (c|0x20 < 'a' || c|0x20 > 'z') && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return s != ""
}

// checkShellSyntax finds shell operators that the program would receive as plain arguments.
func (p *program) checkShellSyntax() bool {
	if slices.Contains(shellLikePrograms, path.Base(p.words[0].text)) {
		return false
	}
	script := scriptOf(p.words)
	for i, w := range p.words {
		op := operator(w)
		if i == len(p.words)-1 && op == "" && strings.HasSuffix(w.bare, "&") && !strings.Contains(w.bare, "?") {
			op = "&"
		}
		if p.app != nil && op == "" && strings.Contains(w.bare, "&&") {
			op = "&&"
		}
		switch {
		case i == script:
		case op != "" && script >= 0 && i > script:
			return p.warn(p.key,
				`the shell reads only the first word after -c, and %s is not in it: `+
					`put quotes around everything after -c`, op)
		case op == ";" && path.Base(p.words[0].text) == "nginx":
			return p.warn(p.key, `nginx takes only the first word after -g for its directive: write -g "daemon off;"`)
		case op == "&" && (p.app == nil || i == len(p.words)-1):
			return p.warn(p.key,
				"& is given to the program as an argument, as no shell reads the command: remove it, "+
					"because the program must stay in the foreground")
		case op == ">" || op == "<":
			return p.warn(p.key,
				"%s redirects nothing, as no shell reads the command: "+
					"set stdout_logfile or redirect_stderr instead, or %s", w.text, p.shellAdvice())
		case op != "":
			return p.warn(p.key, "%s is given to the program as an argument, as no shell reads the command: %s", op,
				p.shellAdvice())
		}
		if p.checkExpansion(i, script) {
			return true
		}
	}
	return false
}

// checkExpansion warns if word i contains a variable, a tilde or a glob that only a shell would expand.
func (p *program) checkExpansion(i, script int) bool {
	w := p.words[i]
	code := i == script || i > 0 && w.quoted() && isCode(p.words[i-1].text)
	switch name := findVariable(w.expands); {
	case code:
	case name == "(":
		return p.warn(p.key, "%s is not replaced by its output, as no shell reads the command: %s", w.text, p.shellAdvice())
	// SUPERVISOR_* variables only exist in the environment of the program and its hooks, so %(ENV_x)s cannot
	// expand them.
	case strings.HasPrefix(name, "SUPERVISOR_"):
		return p.warn(p.key, "$%s is not expanded, as no shell reads the command: %s", name, p.shellAdvice())
	case name == "PORT" && p.localVars["port"] != nil:
		return p.warn(p.key, "$PORT is not expanded, as no shell reads the command: write %%(port)d, or %s", p.shellAdvice())
	case name == "PORT" && p.localVars["ENV_PORT"] == nil && p.vars["ENV_PORT"] == nil:
		return p.warn(p.key, "$PORT is not expanded, as no shell reads the command, and PORT is not set here: %s",
			p.orShell("write the port number, or set PORT in the environment option and write %(ENV_PORT)s"))
	case name != "" && p.app != nil: // Secrets and env_files have no placeholders.
		return p.warn(p.key, "$%s is not expanded, as no shell reads the command: %s", name, p.shellAdvice())
	case name != "":
		return p.warn(p.key, "$%s is not expanded, as no shell reads the command: write %%(ENV_%s)s, or %s", name, name,
			p.shellAdvice())
	}
	if strings.HasPrefix(w.bare, "~") && (w.bare == "~" || strings.Contains(w.bare, "/")) {
		return p.warn(p.key, "~ is not expanded, as no shell reads the command: %s", p.orShell("write the path in full"))
	}
	globs := slices.Contains(nonGlobbingPrograms, path.Base(p.words[0].text)) || i > 0 && p.words[i-1].text == "-jar"
	if i > 0 && globs && !strings.HasPrefix(w.bare, "-") && strings.ContainsAny(w.bare, "*?") {
		return p.warn(p.key, "%s is not expanded, as no shell reads the command: write the names in full, or %s",
			w.text, p.shellAdvice())
	}
	return false
}

// shellLikePrograms pass their arguments to a shell, or have their own syntax that resembles shell syntax.
var shellLikePrograms = []string{"ssh", "autossh", "sshpass", "rsh", "watch", "parallel", "tmux", "screen", "eval",
	"expr",
	"test", "["}

// nonGlobbingPrograms do not expand wildcards in file names themselves.
var nonGlobbingPrograms = []string{"cat", "tail", "head", "ls", "rm", "cp", "mv", "chmod", "chown", "touch", "sh",
	"bash"}

// checkUnquotedScript warns about an unquoted script after "sh -c", of which the shell would run only the first
// word.
func (p *program) checkUnquotedScript() bool {
	i := scriptOf(p.words)
	if i < 0 || i+1 >= len(p.words) || strings.ContainsRune(p.words[i].bare, maskChar) {
		return false
	}
	return p.warn(p.key,
		`the shell reads only the first word after -c, which is %s: put quotes around everything after -c`,
		p.words[i].text)
}

var shells = []string{"sh", "bash", "dash", "ash", "zsh", "ksh"}

// scriptOf returns the index of the word that a shell runs as its -c script, or -1 if there is none.
func scriptOf(words []word) int {
	shell, user := false, false
	for i, w := range words {
		base := path.Base(w.text)
		switch {
		case slices.Contains(shells, base):
			shell = true
		// These programs accept -c anywhere among their arguments.
		case base == "su" || base == "runuser" || base == "flock" || base == "script":
			user = true
		case strings.HasPrefix(w.text, "--"):
		case (shell || user) && strings.HasPrefix(w.text, "-") && strings.Contains(w.text, "c"):
			if i+1 < len(words) {
				return i + 1
			}
		case !strings.HasPrefix(w.text, "-") && i > 0 && !strings.EqualFold(words[i-1].text, "-o"):
			shell = false
		}
	}
	return -1
}

// operator returns the shell operator in a word, or "" if there is none. It returns ">" or "<" for any
// redirection.
func operator(w word) string {
	switch w.bare {
	case "&&", "||", "|", ";", "&", "|&":
		return w.bare
	}
	if len(w.bare) > 1 && strings.HasSuffix(w.bare, ";") {
		return ";"
	}
	rest := strings.TrimLeft(w.bare, "0123456789")
	if rest == w.bare {
		rest = strings.TrimPrefix(rest, "&")
	}
	placeholder := strings.HasPrefix(rest, "<") && strings.HasSuffix(rest, ">")
	if rest == "" || rest[0] != '>' && rest[0] != '<' || placeholder || strings.HasPrefix(rest[1:], "=") {
		return ""
	}
	return rest[:1]
}

// findVariable returns the name of the first variable that a shell would expand in text, "(" for a command
// substitution, or "". To avoid false alarms in passwords and patterns, a name must be in upper case or be a
// whole path element.
func findVariable(text string) string {
	if strings.Count(text, "`") > 1 {
		return "("
	}
	for i := 0; i < len(text); i++ {
		if text[i] != '$' {
			continue
		}
		rest := text[i+1:]
		if strings.HasPrefix(rest, "(") {
			return "("
		}
		rest = strings.TrimPrefix(rest, "{")
		n := 0
		for n < len(rest) && isName(rest[:n+1]) {
			n++
		}
		name := rest[:n]
		after := strings.TrimPrefix(rest[n:], "}")
		element := (i == 0 || strings.IndexByte("/=:", text[i-1]) >= 0) &&
			(after == "" || strings.IndexByte("/:", after[0]) >= 0)
		if n > 1 && name == strings.ToUpper(name) || n > 0 && element {
			return name
		}
	}
	return ""
}

// isCode reports whether an option, such as -c or --eval, takes source code as its value.
func isCode(option string) bool {
	return len(option) > 1 && option[0] == '-' &&
		(strings.ContainsAny(option[len(option)-1:], "cer") && option[1] != '-' ||
			option == "--eval" || option == "--command" || option == "--execute")
}

// checkEnvironment finds values that refer to $PATH and the like, which are not expanded.
func checkEnvironment(p *program) {
	for _, v := range p.environment() {
		if name := findVariable(v.Value); name != "" &&
			(name == v.Key || slices.Contains([]string{"PATH", "HOME", "PWD", "USER", "PORT"}, name)) {
			p.warn("environment", "$%s in %s is not expanded here: write %%(ENV_%s)s", name, v.Key, name)
			return
		}
	}
}
