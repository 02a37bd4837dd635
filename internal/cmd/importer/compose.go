package importer

import (
	"slices"
	"strings"
)

// composeParts are the mappings whose keys are settings of their own.
const composeParts = `availability shutdown schedule shell depends_on readiness_probe liveness_probe
	readiness_probe.exec readiness_probe.http_get liveness_probe.exec liveness_probe.http_get`

var composeVerdicts = []verdict{
	{"version name description namespace x-* is_strict is_tui_disabled log_level log_length disable_ansi_colors", same,
		"it does not change how a program runs"},
	{"vars disable_env_expansion is_template_disabled is_dotenv_disabled", same, "the import has applied it"},
	{"ordered_shutdown", same, "the daemon stops dependents first"},
	{"log_*", leftOut, "each program has its own log. Set stdout_logfile and log_format"},
	{"is_tty is_foreground is_interactive", leftOut, "programs have no terminal. Run this one by hand if it needs one"},
	{"is_elevated", leftOut, "the program has the user of the daemon. Run the daemon as root for this one"},
	{"env_cmds", leftOut, "the daemon runs no commands for variables. Set them in command"},
	{"extends", leftOut, "the import does not merge definitions. Copy the missing options into this section"},
	{"readiness_probe.* liveness_probe.*", leftOut,
		"checks have no such setting. Write the check as a command if it matters"},
}

func isCompose(f source) bool { return f.hasKey("processes") }

// composeProcess translates one process of process-compose.
type composeProcess struct {
	settings
	p       *program
	project settings
	setup   string // shell code for what depends on variables, which stay in their files
}

func (t *translation) addCompose(f source) error {
	root, err := parseYAML(f)
	if err != nil {
		return err
	}
	processes := root.children.last("processes")
	if processes == nil {
		return root.errorf("the file has no key processes. Import the file that has it")
	}
	project := root.children.without(processes).flatten(composeParts)
	t.settings = append(t.settings, project...)
	dotEnv, _ := t.addDotEnv(f)
	var programs []*program
	for _, entry := range processes.children {
		c := composeProcess{settings: entry.children.flatten(composeParts), project: project}
		t.settings = append(t.settings, c.settings...)
		if c.last("command").or("") == "" && c.last("entrypoint").items() == nil {
			t.settings = append(t.settings, entry)
			append(c.settings, entry).judge(leftOut, "the process has no command here, so it becomes no program. "+
				"Add one")
			continue
		}
		c.p = t.newProgram(entry.name, f.path, c.settings)
		programs = append(programs, c.p)
		c.p.set("command", "") // it comes first, but needs the environment
		if dotEnv != nil && !c.last("is_dotenv_disabled").isTrue() {
			c.p.extend("env_files", dotEnv.value, dotEnv)
		}
		c.setEnvironment(f.folder())
		c.setCommand()
		c.setAvailability()
		c.setSchedule()
		c.setProbes()
		c.setShutdown()
	}
	byName := programsByName(programs)
	for _, p := range programs {
		p.addComposeDependencies(byName)
		p.settings.judgeRest(composeVerdicts)
	}
	project.judgeRest(composeVerdicts)
	return nil
}

// render replaces {{.NAME}} in a text of a setting by its entry in vars.
func (c *composeProcess) render(text string, s *setting) string {
	if c.last("is_template_disabled").isTrue() {
		return text
	}
	replica := settings{{name: "PC_REPLICA_NUM", value: processNumber}}
	for _, v := range slices.Concat(replica, c.last("vars").items(), c.project.last("vars").items()) {
		text = strings.NewReplacer("{{."+v.name+"}}", v.value, "{{ ."+v.name+" }}", v.value).Replace(text)
	}
	if strings.Contains(text, "{{") {
		s.differ("the import replaces only {{.NAME}} of vars. Write the result of the template instead")
	}
	return text
}

func (c *composeProcess) expands() bool { return !c.project.last("disable_env_expansion").isTrue() }

// literal returns a text without its escapes. If it refers to variables, it returns a word for a shell instead.
func (c *composeProcess) literal(text string) (value string, variable bool) {
	switch {
	case !c.expands():
		return text, false
	case !strings.Contains(strings.ReplaceAll(text, "$$", ""), "${"):
		return strings.ReplaceAll(text, "$$", "$"), false
	}
	escaper := strings.NewReplacer("$$", `\$`, "${", "${", "$", `\$`, `"`, `\"`, "`", "\\`", `\`, `\\`)
	return `"` + escaper.Replace(text) + `"`, true
}

// script returns the shell line of a setting. process-compose replaces ${NAME} before the shell sees it.
func (c *composeProcess) script(s *setting) string {
	line := strings.TrimSpace(c.render(s.value, s))
	if !c.expands() {
		return line
	}
	for i, part := range strings.Split(line, "'") {
		if _, variable := c.literal(part); variable && i%2 == 1 {
			s.differ("the shell does not replace ${NAME} within single quotes. Use double quotes")
		}
	}
	return strings.ReplaceAll(line, "$$", "$")
}

func (c *composeProcess) shell() string {
	s := c.project.last("shell.shell_command")
	if argument := c.project.last("shell.shell_argument"); argument.or("") == "-c" {
		argument.keep("command")
	}
	s.keep("command")
	return s.or("bash")
}

func (c *composeProcess) setEnvironment(folder string) {
	s := c.last("working_dir")
	directory, variable := c.literal(c.render(s.or("."), s))
	if variable {
		c.setup, directory = "cd "+directory+" || exit; ", "."
	}
	directory = within(folder, directory)
	c.p.set("directory", directory, s)
	c.p.setEnv("PC_PROC_NAME", c.p.name, nil)
	c.p.setEnv("PC_REPLICA_NUM", processNumber, nil)
	c.addVariables(c.project.last("environment"))
	if s := c.last("env_file"); s.or("") != "" {
		c.p.extend("env_files", within(directory, s.value), s)
		file, _ := readEnvFile(within(directory, s.value))
		file.noteOddLine(s)
		for name := range file.values { // the file overrides the variables of the project
			c.p.unsetEnv(name)
		}
	}
	c.addVariables(c.last("environment"))
	if s := c.last("log_location"); s.or("") != "" && !strings.ContainsAny(s.value, "${") {
		c.p.set("stdout_logfile", within(folder, s.value), s)
		s.differ("the log has plain lines, not JSON")
	}
	c.p.set("redirect_stderr", "true")
}

func (c *composeProcess) addVariables(s *setting) {
	s.keep("environment")
	for _, item := range s.items() {
		name, value := item.name, item.value
		if name == "" {
			name, value, _ = strings.Cut(value, "=")
		}
		switch value, variable := c.literal(c.render(value, s)); {
		case !isVariableName(name) && (variable || !consistsOf(name, letters+digits+"_.-")):
			s.leaveOut("the item in line %d is not NAME=VALUE. Correct it", item.line)
		case !variable:
			c.p.setEnv(name, value, s)
		default:
			c.setup += "export " + name + "=" + value + "; "
		}
	}
}

func (c *composeProcess) setCommand() {
	if s := c.last("command"); s.or("") != "" {
		c.p.set("command", serverCommand(c.shell(), c.setup, c.script(s)), s)
	} else {
		s = c.last("entrypoint")
		var words []string
		for _, item := range s.children {
			word, variable := c.literal(c.render(item.value, s))
			if !variable {
				word = quote(word)
			}
			words = append(words, word)
		}
		c.p.set("command", joinWords("/bin/sh", "-c", c.setup+"exec "+strings.Join(words, " ")), s)
	}
	replicas := c.last("replicas")
	c.p.replicate(replicas.number(1), replicas)
	for _, s := range c.named("disabled", "is_disabled") {
		if s.keep("autostart"); s.isTrue() {
			c.p.set("autostart", "false", s)
		}
	}
	if s := c.last("is_daemon"); s.isTrue() {
		c.p.set("autostart", "false", s)
		s.leaveOut(stayInForeground)
	} else {
		s.keep("the default")
	}
}
