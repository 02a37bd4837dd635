package procfile

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// portStep is the difference between the PORT values of two consecutive Procfile lines.
const portStep = 100

// parse returns a setting for each line, with the name of the process and its command.
func parse(f draft.Source) (draft.Settings, error) {
	all := f.Statements()
	for _, s := range all {
		name, line, _ := strings.Cut(s.Value, ":")
		s.Name, s.Value = strings.TrimSpace(name), strings.TrimSpace(line)
		if !draft.ConsistsOf(s.Name, draft.Letters+draft.Digits+"_-.") || s.Value == "" {
			return nil, s.Errorf("the line is not NAME: COMMAND. Write a name such as web before it")
		}
	}
	return all, nil
}

// Matches reports whether the content of a file looks like a Procfile, regardless of its name.
func Matches(f draft.Source) bool {
	all, _ := parse(f)
	return all != nil && !draft.Among(filepath.Ext(f.Path), ".yaml .yml")
}

// application is a Procfile together with the files beside it.
type application struct {
	t       *draft.Translation
	source  draft.Source
	owner   draft.Owner
	options options
	env     environment
}

// Translate adds a program for each process that foreman starts.
func Translate(t *draft.Translation, f draft.Source) error {
	lines, err := parse(f)
	if err != nil {
		return err
	}
	if len(lines) == 0 {
		t.NoteEmptyFile(f, "process")
		return nil
	}
	t.Settings = append(t.Settings, lines...)
	app := application{t: t, source: f, owner: f.Owner()}
	app.options, err = readOptions(t, f)
	if err != nil {
		return err
	}
	app.options.noteUnknownNames(lines)
	app.env = readEnvironment(t, f, app.options)

	var programs []*draft.Program
	port := app.options.firstPort(app.env)
	last := lines.LastByName()
	for _, line := range lines {
		if strings.Contains(line.Name, ".") || !strings.HasPrefix(f.Lines[line.Line-1], line.Name+":") {
			line.Differ("foreman ignores a line with a dot in the name, or with a space before or after the name, " +
				"and gives it no port. Remove the line if it must not run")
		}
		if later := last[line.Name]; later != line {
			line.LeaveOut("line %d has the same name. foreman runs both, and Heroku only the last. Rename one to run "+
				"both", later.Line)
		} else {
			programs = append(programs, app.addProcesses(line, port)...)
		}
		port += portStep
	}
	runReleaseFirst(programs)
	return nil
}

// addProcesses adds the processes of one Procfile line. Each becomes a separate program, because numprocs
// cannot give each process its own PORT.
func (app application) addProcesses(line *draft.Setting, port int) []*draft.Program {
	command := draft.ServerCommand("/bin/sh", "", app.env.substitute(line))
	count := app.options.count(line.Name)
	var programs []*draft.Program
	for i := range max(count, 1) {
		p := app.t.NewProgram(line.Name, app.source.Path, draft.Settings{line})
		p.Group = filepath.Base(app.source.Folder())
		p.Remark = "the daemon restarts a program that ends; foreman stops all the others"
		p.Set("command", command, line)
		p.Set("directory", app.options.root)
		if count == 0 {
			p.Set("autostart", "false")
		}
		app.setUser(p)
		app.setLifecycle(p)
		for _, file := range app.env.files {
			p.Extend("env_files", file.Value, file)
		}
		p.SetEnv("PORT", strconv.Itoa(port+i), nil)
		p.SetEnv("PS", fmt.Sprintf("%s.%d", line.Name, i+1), nil)
		p.KeepCommandInPath(firstCommand(line.Value))
		for _, name := range []string{"HOME", "LOGNAME", "USER", "PATH"} {
			// The variable is unset, because the environment option would override the value from the file.
			if app.env.defines(name) {
				p.UnsetEnv(name)
			}
		}
		programs = append(programs, p)
	}
	return programs
}

// setUser prefers the user that .foreman names for "foreman export" to the owner of the Procfile.
func (app application) setUser(p *draft.Program) {
	named := app.options.user
	if named.Or("") == "" {
		app.t.RunAsOwner(p, app.owner)
		p.SetLogin(app.owner.Account)
		return
	}
	p.Copy("user", named)
	if account := draft.LookupUser(named.Value); account != nil {
		p.SetLogin(account)
	}
}

func (app application) setLifecycle(p *draft.Program) {
	// A process inherits the input of foreman, which is empty on a server. Procfile.dev is meant for a terminal, and
	// its file watchers exit at the end of their input.
	if filepath.Base(app.source.Path) != "Procfile.dev" {
		p.Set("stdin", "null")
	}
	p.Set("redirect_stderr", "true")
	p.Set("autorestart", "true")
	p.Set("startretries", draft.Unlimited)
	p.SetWholeSeconds("stopwaitsecs", app.options.timeout.Span(defaultTimeout), app.options.timeout)
	p.StopTree()
}

// firstCommand returns the first word of a shell line that is neither an assignment nor exec.
func firstCommand(line string) string {
	for word := range strings.FieldsSeq(line) {
		if word != "exec" && !strings.Contains(word, "=") {
			return word
		}
	}
	return ""
}

// runReleaseFirst runs the "release" process before all others, as Heroku does, unless the formation disables
// it.
func runReleaseFirst(programs []*draft.Program) {
	var releases []draft.Dependency
	for _, p := range programs {
		if p.Name != "release" {
			continue
		}
		p.RunOnce()
		p.Remark = ""
		if !p.Has("autostart") {
			p.Settings[0].Differ("it runs once after each start of the daemon, before the other programs")
			releases = append(releases, draft.Dependency{Key: "depends_on", Target: p, Exited: true})
		}
	}
	for _, p := range programs {
		if p.Name != "release" {
			p.Needs = releases
		}
	}
}
