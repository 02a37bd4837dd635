package compose

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// composeParts lists the YAML mappings whose keys are reported as separate settings.
const composeParts = `availability shutdown schedule shell depends_on readiness_probe liveness_probe
	readiness_probe.exec readiness_probe.http_get liveness_probe.exec liveness_probe.http_get`

var composeVerdicts = []draft.Verdict{
	{
		Names:  "version name description namespace x-* is_strict is_tui_disabled log_level log_length disable_ansi_colors",
		Result: draft.Same,
		Text:   "it does not change how a program runs",
	},
	{
		Names:  "vars disable_env_expansion is_template_disabled is_dotenv_disabled",
		Result: draft.Same,
		Text:   "the import has applied it",
	},
	{Names: "ordered_shutdown", Result: draft.Same, Text: "the daemon stops dependents first"},
	{Names: "log_*", Result: draft.LeftOut, Text: "each program has its own log. Set stdout_logfile and log_format"},
	{
		Names:  "is_tty is_foreground is_interactive",
		Result: draft.LeftOut,
		Text:   "programs have no terminal. Run this one by hand if it needs one",
	},
	{
		Names:  "is_elevated",
		Result: draft.LeftOut,
		Text:   "the program runs as the daemon's user. Run the daemon as root if the program needs root",
	},
	{Names: "env_cmds", Result: draft.LeftOut, Text: "the daemon does not set variables from the output of " +
		"commands. Set them in command"},
	{
		Names:  "extends",
		Result: draft.LeftOut,
		Text:   "the import does not merge definitions. Copy the missing options into this section",
	},
	{
		Names:  "readiness_probe.* liveness_probe.*",
		Result: draft.LeftOut,
		Text:   "checks have no such setting. Write the check as a command if it matters",
	},
}

// Matches reports whether the content of a file looks like a process-compose file.
func Matches(f draft.Source) bool { return f.HasKey("processes") }

// composeProcess translates one process of process-compose.
type composeProcess struct {
	draft.Settings
	p       *draft.Program
	project draft.Settings
	dotEnv  draft.EnvFile
	// setup is shell code that runs before the command. It expands variables at run time, so that their values
	// stay out of the generated configuration.
	setup string
}

// Translate adds a program for each process in a process-compose file.
func Translate(t *draft.Translation, f draft.Source) error {
	root, err := draft.ParseYAML(f)
	if err != nil {
		return err
	}
	processes := root.Children.Last("processes")
	if processes == nil {
		return root.Errorf("the file has no key processes. Import the file that has it")
	}
	project := root.Children.Without(processes).Flatten(composeParts)
	t.Settings = append(t.Settings, project...)
	if len(processes.Children) == 0 {
		t.NoteEmptyFile(f, "process")
	}
	noteOverrideFile(t, f)
	dotEnv, dotEnvFile := t.AddDotEnv(f, envDialect)
	owner := f.Owner()
	var programs []*draft.Program
	for _, entry := range processes.Children {
		c := composeProcess{Settings: entry.Children.Flatten(composeParts), project: project, dotEnv: dotEnvFile}
		t.Settings = append(t.Settings, c.Settings...)
		if c.Last("command").Or("") == "" && c.Last("entrypoint").Items() == nil {
			t.Settings = append(t.Settings, entry)
			append(c.Settings, entry).Judge(draft.LeftOut,
				"the process has no command here, so no program is created. Add one")
			continue
		}
		c.p = t.NewProgram(entry.Name, f.Path, c.Settings)
		programs = append(programs, c.p)
		// The command is set early so that it is the first option in the output. Its value needs the
		// environment.
		c.p.Set("command", "")
		c.p.Remark = "unlike process-compose, the daemon passes on its own variables, not those of your shell"
		t.RunAsOwner(c.p, owner)
		c.p.SetLogin(owner.Account)
		c.setDotEnv(dotEnv, f.Folder())
		c.setEnvironment(f.Folder())
		c.setCommand()
		c.setAvailability()
		c.setSchedule()
		c.setProbes()
		c.setShutdown()
	}
	addDependencies(programs)
	for _, p := range programs {
		p.Settings.JudgeRest(composeVerdicts)
	}
	project.JudgeRest(composeVerdicts)
	return nil
}

// noteOverrideFile reports an override file, which process-compose automatically merges into the imported file.
func noteOverrideFile(t *draft.Translation, f draft.Source) {
	if !draft.Among(filepath.Base(f.Path), "compose.yml compose.yaml process-compose.yml process-compose.yaml") {
		return
	}
	for _, name := range []string{
		"compose.override.yml", "compose.override.yaml",
		"process-compose.override.yml", "process-compose.override.yaml",
	} {
		if path := filepath.Join(filepath.Dir(f.Path), name); draft.IsFile(path) {
			s := &draft.Setting{File: path, Line: 1, Name: "override", Value: path}
			s.LeaveOut("process-compose merges this file into %s, and the import does not. Merge them by hand", f.Path)
			t.Settings = append(t.Settings, s)
			return
		}
	}
}

// render replaces each {{.NAME}} in text with its value from vars. It notes references that may expand
// differently.
func (c *composeProcess) render(text string, s *draft.Setting) string {
	c.noteReferences(text, s)
	if c.Last("is_template_disabled").IsTrue() {
		return text
	}
	replica := draft.Settings{{Name: "PC_REPLICA_NUM", Value: draft.ProcessNumber}}
	for _, v := range slices.Concat(replica, c.Last("vars").Items(), c.project.Last("vars").Items()) {
		text = strings.NewReplacer("{{."+v.Name+"}}", v.Value, "{{ ."+v.Name+" }}", v.Value).Replace(text)
	}
	if strings.Contains(text, "{{") {
		s.Differ("the import replaces only {{.NAME}} of vars. Write the result of the template instead")
	}
	return text
}

func (c *composeProcess) expands() bool { return !c.project.Last("disable_env_expansion").IsTrue() }

// literal unescapes text. If text refers to variables, literal returns it as a shell word and sets variable.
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

// script returns the shell command line of a setting. process-compose expands ${NAME} before the shell sees it.
func (c *composeProcess) script(s *draft.Setting) string {
	line := strings.TrimSpace(c.render(s.Value, s))
	if !c.expands() {
		return line
	}
	for i, part := range strings.Split(line, "'") {
		if _, variable := c.literal(part); variable && i%2 == 1 {
			s.Differ("the shell does not replace ${NAME} within single quotes. Use double quotes")
		}
	}
	return strings.ReplaceAll(line, "$$", "$")
}

func (c *composeProcess) shell() string {
	s := c.project.Last("shell.shell_command")
	if argument := c.project.Last("shell.shell_argument"); argument.Or("") == "-c" {
		argument.Keep("command")
	}
	s.Keep("command")
	return s.Or(cmp.Or(os.Getenv("COMPOSE_SHELL"), "bash"))
}

func (c *composeProcess) setEnvironment(folder string) {
	s := c.Last("working_dir")
	directory, variable := c.literal(c.render(s.Or("."), s))
	if variable {
		c.setup = "cd " + directory + " || exit; "
		directory = "."
	}
	directory = draft.Within(folder, directory)
	c.p.Set("directory", directory, s)
	c.p.SetEnv("PC_PROC_NAME", c.p.Name, nil)
	c.p.SetEnv("PC_REPLICA_NUM", draft.ProcessNumber, nil)
	c.addVariables(c.project.Last("environment"))
	if s := c.Last("env_file"); s.Or("") != "" {
		c.addEnvFile(s, draft.Within(directory, s.Value))
	}
	c.addVariables(c.Last("environment"))
	if s := c.Last("log_location"); s.Or("") != "" && !strings.ContainsAny(s.Value, "${") {
		c.p.Set("stdout_logfile", draft.Within(folder, s.Value), s)
		s.Differ("the log has plain lines, not JSON")
	}
	c.p.Set("stdin", "null")
	c.p.Set("redirect_stderr", "true")
}

func (c *composeProcess) setCommand() {
	if s := c.Last("command"); s.Or("") != "" {
		line := c.script(s)
		c.p.Set("command", draft.ServerCommand(c.shell(), c.setup, line), s)
		first, _, _ := strings.Cut(strings.TrimPrefix(line, "exec "), " ")
		c.p.KeepCommandInPath(first)
		if strings.HasSuffix(line, "&") {
			s.Differ("the daemon ends background processes when the command exits. Remove the last &")
		}
	} else {
		s = c.Last("entrypoint")
		var words []string
		for _, item := range s.Children {
			word, variable := c.literal(c.render(item.Value, s))
			if !variable {
				word = draft.Quote(word)
			}
			words = append(words, word)
		}
		c.p.Set("command", draft.JoinWords("/bin/sh", "-c", c.setup+"exec "+strings.Join(words, " ")), s)
	}
	replicas := c.Last("replicas")
	c.p.Replicate(replicas.Number(1), replicas)
	for _, s := range c.Named("disabled", "is_disabled") {
		s.Keep("autostart")
		if s.IsTrue() {
			c.p.Set("autostart", "false", s)
		}
	}
	// Foreground and MCP processes start only on request.
	if c.Last("is_foreground").IsTrue() || c.Last("mcp") != nil {
		c.p.Set("autostart", "false")
	}
	if s := c.Last("is_daemon"); s.IsTrue() {
		c.p.Set("autostart", "false", s)
		s.LeaveOut(draft.StayInForeground)
	} else {
		s.Keep("the default")
	}
}
