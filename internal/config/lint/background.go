package lint

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// background finds a program that leaves for the background: it counts as ended, so it is started again and again and cannot be stopped.
func (p *program) background() bool {
	if p.is("autorestart", false) && p.number("startsecs", 1) == 0 {
		return false // it is meant to end
	}
	words := p.words
	if i := scriptOf(words); i >= 0 {
		words = lastCommand(words[i].text)
		if n := len(words); n > 0 && strings.HasSuffix(words[n-1].bare, "&") {
			return p.warn(p.key,
				"the shell leaves its last command in the background and ends, so the daemon does not supervise it: leave out the & at the end")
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
	what, cure := p.leaving(words[0].text, args)
	if what == "" {
		return false
	}
	return p.warn(p.key, "%s puts the program into the background, where the daemon does not supervise it: %s", what,
		cure)
}

// leaving returns what puts a program into the background, and the cure; "" when it stays or is not known.
func (m Machine) leaving(program string, args []string) (what, cure string) {
	name := path.Base(program)
	d, ok := daemons[name]
	if !ok {
		d, ok = daemons[strings.TrimRight(name, "0123456789.")] // php-fpm8.2
	}
	switch {
	case strings.HasPrefix(program, "/etc/init.d/"):
		d = service
	case name == "docker" || name == "podman":
		if option := detached(args); option != "" {
			return name + " run " + option, "leave it out"
		}
		return "", ""
	case !ok:
		if interpreter().MatchString(name) { // the options are those of a script: artisan queue:work --daemon stays
			return "", ""
		}
		if option := daemonOption(args); option != "" {
			return name + " " + option, "leave it out"
		}
		return "", ""
	case d.stays != "" && has(args, d.stays), name == "httpd" && slices.Contains(args, "-h"): // busybox
		return "", ""
	}
	if d.leaves != "" {
		for option := range strings.FieldsSeq(d.leaves) {
			if given(args, option) {
				return name + " " + strings.Replace(option, "=", " ", 1), d.cure
			}
		}
		if d.line != "" && m.decided(d, args) {
			return "the configuration file of " + name, d.cure
		}
		return "", ""
	}
	if d.line == "" {
		return name + " without an option", d.cure
	}
	if m.decided(d, args) {
		return "", ""
	}
	return name + ", unless its own configuration says otherwise,", d.cure
}

var interpreter = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(php|python|node|ruby|perl|java)[\d.]*$`)
})

// daemonOption returns the option that sends a program into the background which is not in daemons.
func daemonOption(args []string) string {
	if has(args, "--foreground --no-fork --nofork --no-detach --nodetach --no-daemon --nodaemon --do-not-daemonize") {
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

// has reports whether one of the options is among the arguments, also as one letter of several or as part of a definition.
func has(args []string, options string) bool {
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

// given reports whether an option is among the arguments, with its value behind = or in the next one.
func given(args []string, option string) bool {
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

// decided reports whether the program's own configuration has the line that decides.
func (m Machine) decided(d daemon, args []string) bool {
	line := regexp.MustCompile("(?m)" + d.line)
	files := slices.Clone(args) // a directive among the arguments counts too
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

// detached returns the option with which docker run leaves the container alone. What follows the image belongs to the container.
func detached(args []string) string {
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
			i++ // its value
		}
	}
	return ""
}

// lastCommand returns the words of the last simple command of a script: the shell waits for it, and ends with it.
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

// unwrap takes away programs that become the one they are given: exec, env, nice and the like, with their options.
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
