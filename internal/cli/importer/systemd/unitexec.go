package systemd

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// step is one command of an Exec… setting.
type step struct {
	words    []string // quoted for a shell
	variable bool     // set if the command has a variable that is only known at start time
	mayFail  bool
}

// steps reads the commands of Exec… settings, as systemd.service(5) describes them.
func (v *service) steps(all draft.Settings) (steps []step) {
	for _, s := range all {
		noteManagerVariables(s)
		for words := v.words(s); len(words) > 0; {
			end := slices.Index(append(words, ";"), ";")
			if end > 0 {
				steps = append(steps, v.step(s, words[:end]))
			}
			words = words[min(end+1, len(words)):]
		}
	}
	return steps
}

func (v *service) step(s *draft.Setting, words []string) step {
	path := strings.TrimLeft(words[0], "-@:+!|")
	prefixes := strings.TrimSuffix(words[0], path)
	args := words[1:]
	c := step{words: []string{draft.Quote(findCommand(path))}, mayFail: strings.Contains(prefixes, "-")}
	if strings.Contains(prefixes, "@") && len(args) > 0 {
		s.Differ("the program gets its path as argv[0], not %s", args[0])
		args = args[1:]
	}
	if strings.ContainsAny(prefixes, "+!") {
		s.Differ("the command runs with the user and the limits of the program, not with full privileges")
	}
	if strings.Contains(prefixes, "|") {
		c.words = []string{"/bin/sh", "-c", draft.Quote(path + " " + strings.Join(args, " "))}
		return c
	}
	for _, arg := range args {
		switch {
		case arg == `\;`:
			c.words = append(c.words, draft.Quote(";"))
		case strings.Contains(prefixes, ":"):
			c.words = append(c.words, draft.Quote(arg))
		case strings.HasPrefix(arg, "$") && draft.IsVariableName(arg[1:]):
			v.addSplitVariable(&c, s, arg[1:])
		default:
			v.addArgument(&c, arg)
		}
	}
	return c
}

// addSplitVariable adds $NAME, which becomes any number of words.
func (v *service) addSplitVariable(c *step, s *draft.Setting, name string) {
	if value, known := v.fixedValue(name); known {
		for _, word := range splitUnitWords(value) {
			c.words = append(c.words, draft.Quote(word))
		}
		return
	}
	if strings.ContainsAny(v.presentValue(name), `"'\`) {
		s.Differ("the shell splits $%s at every blank and keeps its quotes. Write its words into the command", name)
	}
	c.words = append(c.words, "$"+daemonVariable(name))
	c.variable = true
}

// addArgument adds one word, in which ${NAME} is a variable and $$ a dollar sign.
func (v *service) addArgument(c *step, arg string) {
	word, literal := "", ""
	for arg != "" {
		name, rest, closed := strings.Cut(strings.TrimPrefix(arg, "${"), "}")
		switch value, known := v.fixedValue(name); {
		case strings.HasPrefix(arg, "$$"):
			literal += "$"
			arg = arg[2:]
		case !strings.HasPrefix(arg, "${") || !closed || !draft.IsVariableName(name):
			literal += arg[:1]
			arg = arg[1:]
		case known:
			literal += value
			arg = rest
		default:
			if literal != "" {
				word += draft.Quote(literal)
			}
			word = word + `"${` + daemonVariable(name) + `}"`
			literal = ""
			arg = rest
			c.variable = true
		}
	}
	if literal != "" || word == "" {
		word += draft.Quote(literal)
	}
	c.words = append(c.words, word)
}

// daemonVariable returns the daemon's name for a variable that systemd sets.
func daemonVariable(name string) string {
	switch name {
	case "MAINPID":
		return "SUPERVISOR_PID"
	case "EXIT_STATUS":
		return "SUPERVISOR_EXIT_STATUS"
	}
	return name
}

// chain returns one command that runs the steps in order until one fails. A shell expands the variables from
// environment files at start time, so that their values stay out of the generated configuration.
func chain(steps []step) string {
	if first := steps[0]; len(steps) == 1 && !first.variable && !first.mayFail {
		return strings.Join(first.words, " ")
	}
	var lines []string
	setup := ""
	for i, c := range steps {
		line := strings.Join(c.words, " ")
		if c.mayFail {
			line = "{ " + line + " || true; }"
		} else if i == len(steps)-1 {
			line = "exec " + line
		}
		lines = append(lines, line)
		if c.variable {
			setup = "set -f; "
		}
	}
	return draft.JoinWords("/bin/sh", "-c", setup+strings.Join(lines, " && "))
}

func (v *service) hasCommand() bool {
	isWord := func(word string) bool { return word != ";" }
	return slices.ContainsFunc(v.List("ExecStart"), func(s *draft.Setting) bool {
		return slices.ContainsFunc(v.words(s), isWord)
	})
}

// setCommands translates the Exec… settings of a service that has a command.
func (v *service) setCommands() {
	start := v.List("ExecStart")
	after := v.List("ExecStartPost")
	// For a oneshot service, ExecStartPost runs after the main command has exited.
	if v.p.OneShot {
		start = append(start, after...)
		after = nil
	}
	v.start = v.steps(start)
	if last := &v.start[len(v.start)-1]; last.mayFail && !v.p.OneShot {
		// Ignoring the failure would require a shell between the daemon and the main process.
		last.mayFail = false
		start.Judge(draft.Differs, "the daemon does not ignore a failure of the command. "+
			"List harmless exit statuses in exitcodes")
	}
	v.p.Set("command", chain(v.start), start...)

	conditions := v.List("ExecCondition")
	stop := v.List("ExecStop")
	stopped := v.List("ExecStopPost")
	conditions.Judge(draft.Differs, "if the condition is not met, the start fails")
	if remains := v.Last("RemainAfterExit"); remains.IsTrue() {
		remains.Differ("the program is EXITED after its command has ended")
		append(stop, stopped...).Judge(draft.LeftOut,
			"the daemon cannot stop a program that has ended. Make this command "+
				"a program with autostart=false")
		stop = nil
		stopped = nil
	} else if remains.Keep("the default"); v.p.OneShot {
		stop, stopped = nil, append(stop, stopped...)
	}
	v.beforeStart = v.setHook("pre_start", append(conditions, v.List("ExecStartPre")...))
	v.setHook("post_start", after)
	// ExecStop becomes pre_stop and not stop_command, because systemd still sends the stop signal afterwards.
	v.setHook("pre_stop", stop)
	v.setHook("post_stop", stopped)
	if s := v.Last("PermissionsStartOnly"); s.IsTrue() {
		s.LeaveOut("all commands run as the program's user. To create folders, use runtime_directory")
	}
}

// setHook sets an option to the commands of some settings, and returns their steps.
func (v *service) setHook(key string, all draft.Settings) []step {
	steps := v.steps(all)
	if steps != nil {
		v.p.Set(key, chain(steps), all...)
	}
	return steps
}
