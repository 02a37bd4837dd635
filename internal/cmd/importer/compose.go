package importer

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// composeParts are the mappings whose keys are settings of their own.
const composeParts = `availability shutdown schedule shell depends_on readiness_probe liveness_probe readiness_probe.exec
	readiness_probe.http_get liveness_probe.exec liveness_probe.http_get`

var composeVerdicts = []verdict{
	{"version name description namespace x-* is_strict is_tui_disabled log_level log_length disable_ansi_colors", same,
		"it does not change how a program runs"},
	{"vars disable_env_expansion is_template_disabled is_dotenv_disabled", same, "the import has applied it"},
	{"ordered_shutdown", same, "the daemon stops dependents first"},
	{"log_*", leftOut, "each program has its own log. Set stdout_logfile and log_format"},
	{"is_tty is_foreground is_interactive", leftOut, "programs have no terminal. Run this one by hand if it needs one"},
	{"is_elevated", leftOut, "the program has the user of the daemon. Run the daemon as root, and set user for the others"},
	{"env_cmds", leftOut, "the daemon runs no commands for variables. Set them in command"},
	{"extends", leftOut, "the import does not merge definitions. Copy the missing options into this section"},
	{"readiness_probe.* liveness_probe.*", leftOut, "checks have no such setting. Write the check as a command if it matters"},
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
	project := slices.DeleteFunc(root.children, func(s *setting) bool { return s == processes }).flatten(composeParts)
	t.settings = append(t.settings, project...)
	dotEnv, _ := t.addDotEnv(f)
	var programs []*program
	for _, entry := range processes.children {
		c := composeProcess{settings: entry.children.flatten(composeParts), project: project}
		t.settings = append(t.settings, c.settings...)
		if c.last("command").or("") == "" && c.last("entrypoint").items() == nil {
			t.settings = append(t.settings, entry)
			append(c.settings, entry).judge(leftOut, "the process has no command here, so it becomes no program. Add one")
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
	for _, p := range programs {
		p.addComposeDependencies(programs)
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
	vars := slices.Concat(settings{{name: "PC_REPLICA_NUM", value: processNumber}}, c.last("vars").items(), c.project.last("vars").items())
	for _, v := range vars {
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
	return `"` + strings.NewReplacer("$$", `\$`, "${", "${", "$", `\$`, `"`, `\"`, "`", "\\`", `\`, `\\`).Replace(text) + `"`, true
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
	if s.keep("command"); c.project.last("shell.shell_argument").or("") == "-c" {
		c.project.last("shell.shell_argument").keep("command")
	}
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

func (c *composeProcess) setAvailability() {
	s, delay, limit := c.last("availability.restart"), c.last("availability.backoff_seconds"), c.last("availability.max_restarts")
	c.p.runOnce()
	switch policy := s.or("no"); policy {
	case "always", "on_failure":
		c.p.set("autorestart", map[string]string{"always": "true", "on_failure": "unexpected"}[policy], s)
		c.p.set("startretries", unlimited)
		c.p.set("restart_delay", strconv.Itoa(max(delay.number(1), 1)), delay)
		if limit.keep("no limit"); limit.number(0) > 0 {
			c.p.set("restart_limit", limit.value+"/"+unlimited, limit)
		}
	case "exit_on_failure":
		s.leaveOut("the daemon and its other programs go on. To end them too, add end_daemon=fatal")
	case "no":
		settings{s, delay, limit}.judge(same, "the program does not restart")
	}
	if end := c.last("availability.exit_on_end"); end.isTrue() {
		c.p.set("end_daemon", "exited", end)
		end.differ("the daemon ends with this program, and stops the programs of other files too")
	} else {
		end.keep("the default")
	}
	if codes := c.last("success_exit_codes"); codes != nil {
		c.p.set("exitcodes", strings.Join(append([]string{"0"}, codes.words()...), ","), codes)
	}
}

func (c *composeProcess) setSchedule() {
	cron, interval, atStart := c.last("schedule.cron"), c.last("schedule.interval"), c.last("schedule.run_on_start")
	if cron == nil && interval == nil {
		return
	}
	c.p.set("schedule", cron.or("@every "+interval.or("")), cmp.Or(cron, interval))
	c.p.copy("schedule_timezone", c.last("schedule.timezone"))
	if c.p.has("autostart") {
		c.p.remove("schedule", "the process is disabled. Add schedule to run it")
	} else {
		c.p.set("autostart", strconv.FormatBool(atStart.isTrue()), atStart)
	}
}

func (c *composeProcess) setProbes() {
	if c.setCheck("ready_check", "readiness_probe.") {
		delay, period := c.last("readiness_probe.initial_delay_seconds"), c.last("readiness_probe.period_seconds")
		failures := c.last("readiness_probe.failure_threshold")
		patience := delay.number(0) + max(period.number(10), 1)*max(failures.number(3), 1)
		c.p.set("ready_timeout", strconv.Itoa(patience), delay, period, failures)
		c.p.option("ready_check").from[0].differ("the check runs every second, and only until it succeeds. To go on, add alive_check")
	} else if s := c.last("ready_log_line"); s.or("") != "" {
		c.p.set("ready_check", "log:"+regexp.QuoteMeta(s.value), s)
		c.p.set("ready_timeout", unlimited)
	}
	if c.setCheck("alive_check", "liveness_probe.") {
		c.p.copy("alive_period", c.last("liveness_probe.period_seconds"))
		c.p.copy("alive_failures", c.last("liveness_probe.failure_threshold"))
		c.last("liveness_probe.initial_delay_seconds").differ("the first check comes one alive_period after the start")
		if c.p.option("autorestart").value == "false" {
			c.p.set("alive_action", "stop")
		}
	}
	timeouts, longest := c.named("readiness_probe.timeout_seconds", "liveness_probe.timeout_seconds"), 1
	for _, s := range timeouts {
		longest = max(longest, s.number(1))
	}
	if c.p.has("ready_check") || c.p.has("alive_check") {
		c.p.set("alive_timeout", strconv.Itoa(longest), timeouts...)
	}
	for _, s := range timeouts {
		if s.number(1) != longest {
			s.differ("both checks have the longer timeout")
		}
	}
	for _, s := range c.named("readiness_probe.success_threshold", "liveness_probe.success_threshold") {
		if s.number(1) <= 1 {
			s.keep("one success counts")
		}
	}
}

// setCheck translates the target of a probe, and reports whether there is one.
func (c *composeProcess) setCheck(key, probe string) bool {
	if s := c.last(probe + "exec.command"); s.or("") != "" {
		c.p.set(key, shellCommand(c.shell(), c.setup, c.script(s)), s)
		return true
	}
	get := probe + "http_get."
	from := c.named(get+"scheme", get+"host", get+"port", get+"path")
	if len(from) == 0 {
		return false
	}
	host := c.last(get + "host").or("127.0.0.1")
	if ip := net.ParseIP(host); ip != nil && ip.To4() == nil {
		host = "[" + host + "]"
	}
	url := fmt.Sprintf("%s://%s/%s", strings.ToLower(c.last(get+"scheme").or("http")),
		strings.TrimSuffix(host+":"+c.last(get+"port").or(""), ":"), strings.TrimPrefix(c.last(get+"path").or(""), "/"))
	url, variable := c.literal(c.render(url, from[0]))
	if variable {
		url = shellCommand("/bin/sh", c.setup, "curl -fsk "+url)
		from[0].differ("the address has variables, so the check needs curl")
	}
	c.p.set(key, url, from...)
	return true
}

func (c *composeProcess) setShutdown() {
	c.p.copy("stopsignal", c.last("shutdown.signal"))
	timeout := c.last("shutdown.timeout_seconds")
	c.p.copy("stopwaitsecs", timeout)
	if s := c.last("shutdown.command"); s.or("") != "" {
		c.p.set("stop_command", shellCommand(c.shell(), c.setup, c.script(s)), s)
		c.p.set("hook_timeout", timeout.or("10"), timeout)
	}
	alone := c.last("shutdown.parent_only")
	if alone.keep("stopasgroup"); !alone.isTrue() {
		c.p.stopTree()
	}
}

func (p *program) addComposeDependencies(programs []*program) {
	for _, s := range p.settings {
		name, depends := strings.CutPrefix(s.name, "depends_on.")
		if !depends {
			continue
		}
		s.value = s.children.last("condition").or("process_started")
		target := findProgram(programs, name)
		if target == nil {
			s.leaveOut("this file has no such program. Add depends_on if another file has it")
			continue
		}
		exited := strings.HasPrefix(s.value, "process_completed")
		p.needs = append(p.needs, dependency{key: "depends_on", target: target, from: s, exited: exited})
		if s.value == "process_completed" {
			s.differ("%s must end with one of its exitcodes", name)
		} else if s.value == "process_started" && target.has("ready_check") {
			s.differ("the program waits until %s is ready", name)
		}
		if target.has("autostart") && !p.has("autostart") {
			s.differ("the program also starts %s", name)
		}
	}
}
