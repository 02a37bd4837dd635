package lint

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const backgroundMessage = "the shell leaves its last command in the background and ends, " +
	"so the daemon does not supervise it: leave out the & at the end"

// warnIfDaemonizes warns about a program that forks into the background. The daemon would see such a program as
// exited, restart it repeatedly, and be unable to stop it.
func (p *program) warnIfDaemonizes() bool {
	if p.is("autorestart", false) && p.number("startsecs", 1) == 0 {
		return false // The program is a one-shot command that is expected to exit.
	}
	words := p.words
	if i := scriptOf(words); i >= 0 {
		words = lastCommand(words[i].text)
		if n := len(words); n > 0 && strings.HasSuffix(words[n-1].bare, "&") {
			return p.warn(p.key, backgroundMessage)
		}
	}
	words = unwrap(words)
	if len(words) == 0 {
		return false
	}
	args := make([]string, len(words)-1)
	for i, w := range words[1:] {
		args[i] = w.text
	}
	cause, hint := p.findDaemonizeCause(words[0].text, args)
	if cause == "" {
		return false
	}
	return p.warn(p.key, "%s puts the program into the background, where the daemon does not supervise it: %s", cause,
		hint)
}

// findDaemonizeCause returns the option or setting that makes a program fork into the background, and a hint
// for the fix. Both are empty if the program stays in the foreground or is unknown.
func (m Machine) findDaemonizeCause(program string, args []string) (cause, hint string) {
	name := path.Base(program)
	d, ok := daemons[name]
	if !ok {
		d, ok = daemons[strings.TrimRight(name, "0123456789.")] // Ignore a version suffix, as in php-fpm8.2.
	}
	switch {
	case strings.HasPrefix(program, "/etc/init.d/"):
		d = service
	case name == "docker" || name == "podman":
		if option := findDetachOption(args); option != "" {
			return name + " run " + option, "leave it out"
		}
		return "", ""
	case !ok:
		// The options of an interpreter belong to its script. For example, "php artisan queue:work --daemon"
		// does not fork.
		if interpreter().MatchString(name) {
			return "", ""
		}
		if option := daemonOption(args); option != "" {
			return name + " " + option, "leave it out"
		}
		return "", ""
	// BusyBox httpd, recognized by its -h option, is not Apache.
	case d.foregroundArgs != "" && hasAnyOption(args, d.foregroundArgs), name == "httpd" && slices.Contains(args, "-h"):
		return "", ""
	}
	if d.forkArgs != "" {
		for option := range strings.FieldsSeq(d.forkArgs) {
			if hasOption(args, option) {
				return name + " " + strings.Replace(option, "=", " ", 1), d.hint
			}
		}
		if d.line != "" && m.hasOverride(d, args) {
			return "the configuration file of " + name, d.hint
		}
		return "", ""
	}
	if d.line == "" {
		return name + " without an option", d.hint
	}
	mayOverride := func(arg string) bool { return strings.ContainsAny(arg, "./$") && m.isUnknown(arg) }
	if m.hasOverride(d, args) || slices.ContainsFunc(args, mayOverride) {
		return "", ""
	}
	return name + ", unless its own configuration says otherwise,", d.hint
}

var interpreter = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(php|python|node|ruby|perl|java)[\d.]*$`)
})

// daemonOption returns the --daemon or --daemonize argument of a program that the daemons table does not list,
// or "".
func daemonOption(args []string) string {
	if hasAnyOption(args, "--foreground --no-fork --nofork --no-detach --nodetach --no-daemon --nodaemon "+
		"--do-not-daemonize") {
		return ""
	}
	for i, arg := range args {
		if (arg == "--daemon" || arg == "--daemonize") &&
			(i+1 == len(args) || !slices.Contains([]string{"no", "false", "off", "0"}, args[i+1])) {
			return arg
		}
	}
	return ""
}

// hasAnyOption reports whether args contains one of the space-separated options. It also finds combined short
// flags (-fn) and words inside an argument (-DFOREGROUND).
func hasAnyOption(args []string, options string) bool {
	return slices.ContainsFunc(args, func(arg string) bool {
		for option := range strings.FieldsSeq(options) {
			letter := len(option) == 2 && len(arg) <= 4 && strings.HasPrefix(arg, "-") &&
				!strings.HasPrefix(arg, "--") && strings.Contains(arg, option[1:])
			if arg == option || letter || option[0] != '-' && strings.Contains(arg, option) {
				return true
			}
		}
		return false
	})
}

// hasOption reports whether args contains the option. An option NAME=VALUE also matches the two arguments NAME
// VALUE.
func hasOption(args []string, option string) bool {
	name, value, valued := strings.Cut(option, "=")
	for i, arg := range args {
		switch {
		case arg == option, !valued && strings.HasPrefix(name, "--") && strings.HasPrefix(arg, name+"="):
			return true
		case valued && arg == name && i+1 < len(args) && args[i+1] == value:
			return true
		}
	}
	return false
}

// hasOverride reports whether the program's own configuration contains the line that overrides its default of
// forking or not forking.
func (m Machine) hasOverride(d daemon, args []string) bool {
	line := regexp.MustCompile("(?m)" + d.line)
	files := slices.Clone(args) // A directive may also be passed as an argument.
	for pattern := range strings.FieldsSeq(d.files) {
		files = append(files, m.glob(pattern)...)
	}
	if d.shipped && len(files) == len(args) {
		return true
	}
	return slices.ContainsFunc(files, func(file string) bool {
		return line.MatchString(file) || strings.Contains(file, "/") && line.Match(m.read(file, maxFile))
	})
}

// findDetachOption returns the detach option of a "docker run" command, or "". It ignores arguments after the
// image name, which belong to the container.
func findDetachOption(args []string) string {
	for len(args) > 0 && args[0] != "run" {
		args = args[1:]
	}
	for i := 1; i < len(args); i++ {
		arg := args[i]
		switch {
		case arg == "--detach" || strings.HasPrefix(arg, "-") && len(arg) <= 4 && strings.Trim(arg[1:], "dit") == "" &&
			strings.Contains(arg, "d"):
			return arg
		case !strings.HasPrefix(arg, "-"):
			return ""
		case strings.Contains(arg, "=") || slices.Contains([]string{"-i", "-t", "-it", "-ti", "--rm", "--init",
			"--privileged", "-P", "--read-only"}, arg):
		default:
			i++ // Skip the value of the option.
		}
	}
	return ""
}

// lastCommand returns the words of the last simple command in a shell script. The shell exits when that command
// does.
func lastCommand(script string) []word {
	words, _ := split(script)
	for i := len(words) - 1; i >= 0; i-- {
		switch op := operator(words[i]); {
		case op == "&" && i == len(words)-1 || op == ">" || op == "<":
		case op != "":
			return words[i+1:]
		}
	}
	return words
}

// unwrap removes leading wrapper commands, such as exec, env and sudo, together with their options.
func unwrap(words []word) []word {
	for len(words) > 0 {
		switch path.Base(words[0].text) {
		case "exec", "env", "nohup", "setsid", "sudo", "tini", "dumb-init", "stdbuf":
			words = words[1:]
		case "gosu", "su-exec":
			words = words[min(2, len(words)):]
		default:
			return words
		}
		for len(words) > 0 && (strings.HasPrefix(words[0].text, "-") || strings.Contains(words[0].text, "=")) {
			words = words[1:]
		}
	}
	return words
}
