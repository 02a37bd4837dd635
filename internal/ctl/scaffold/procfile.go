package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
)

const (
	procfileName = "Procfile"
	// releaseProcess is the line of a Procfile that runs once in each deploy.
	releaseProcess = "release"
	// postdeployProcess is the name that other platforms give that line.
	postdeployProcess = "postdeploy"
)

// programKind says when a program runs.
type programKind int

const (
	permanent programKind = iota
	// A clock is permanent, and schedules work that must not be done twice.
	clock
	releaseStep
	onRequest
)

// procfileKinds classifies the lines of a Procfile. The first entry whose regular expression matches the line's name or
// command decides the kind. A line that matches no entry is onRequest, because Heroku starts only the processes that
// the user has scaled up.
var procfileKinds = []struct {
	kind            programKind
	names, commands string
}{
	{kind: permanent, names: `^` + webProgram + `$`},
	{kind: releaseStep, names: `^(` + releaseProcess + `|` + postdeployProcess + `)$`},
	{
		kind: clock, names: `(clock|(^|[-_]|celery)beat)$`,
		commands: `\bcelery\b.* (beat|--beat|-B)( |$)|\b(clockwork|rqscheduler|resque:scheduler|schedule:work)\b`,
	},
	{
		kind: permanent, names: `worker(s?|[-_].*|\d+)$`,
		commands: `\b(celery\b.* worker|rq ?worker|sidekiq|good_job start|bin/jobs|dramatiq|run_huey|qcluster|` +
			`(jobs|resque|queue):work|solid_queue:start|artisan horizon|messenger:consume)( |$)`,
	},
}

func classifyLine(name, command string) programKind {
	for _, k := range procfileKinds {
		if regexp.MustCompile(`(?i)`+k.names).MatchString(name) ||
			k.commands != "" && regexp.MustCompile(k.commands).MatchString(command) {
			return k.kind
		}
	}
	return onRequest
}

// addProcfile reads the Procfile, if there is one. As on Heroku, the last line with a name wins.
func (d *draft) addProcfile() error {
	writtenAs := map[string]string{}
	for i, line := range strings.Split(d.project.read(procfileName), "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") {
			continue
		}
		position := fmt.Sprintf("%s:%d", d.project.pathOf(procfileName), i+1)
		written, command, _ := strings.Cut(line, ":")
		written, command = strings.TrimSpace(written), strings.TrimSpace(command)
		name := makeValidName(written)
		if lower := strings.ToLower(name); lower == webProgram || lower == releaseProcess || lower == postdeployProcess {
			name = lower
		}
		switch {
		case strings.ContainsAny(line, "\x00\ufffd"): // U+FFFD also matches bytes that are not UTF-8.
			return fmt.Errorf("%s: the line is not UTF-8 text: save the file as UTF-8", position)
		case name == "" || strings.ContainsAny(written, " \t") || command == "" || command[0] == '#':
			return fmt.Errorf("%s: the line is not NAME: COMMAND: write it like web: ./server, or remove it", position)
		case writtenAs[name] == written:
			d.assume("The Procfile has several lines for %s, and only the last counts.", written)
			d.procfile[indexOf(d.procfile, name)].command = command
			continue
		case writtenAs[name] != "":
			return fmt.Errorf("%s: %q and %q would both become the program %s: rename one of them",
				position, writtenAs[name], written, name)
		case name != written:
			d.assume("The Procfile's %q is named %s.", written, name)
		}
		writtenAs[name] = written
		d.procfile = append(d.procfile, program{name: name, command: command})
	}
	if len(d.procfile) > 0 {
		d.report.Sources = append(d.report.Sources, procfileName)
	}
	for i, line := range d.procfile {
		d.procfile[i].kind = classifyLine(line.name, line.command)
	}
	d.joinReleaseSteps()
	d.dropDevServer()
	if web := indexOf(d.procfile, webProgram); web >= 0 && hasFixedPort(d.procfile[web].command) {
		d.addTask("Replace the fixed port in the command of web with $PORT, because each replica gets its own port.")
	}
	return nil
}

// joinReleaseSteps merges the Procfile's release and postdeploy lines into one. Each command runs in its own shell.
func (d *draft) joinReleaseSteps() {
	first, second := indexOf(d.procfile, releaseProcess), indexOf(d.procfile, postdeployProcess)
	if first >= 0 && second >= 0 {
		isolate := func(line string) string {
			if mayNeedBash(line) {
				return d.runInBash(line)
			}
			return "sh -c " + shellword.Quote(line)
		}
		d.procfile[first].command = isolate(d.procfile[first].command) + " && " + isolate(d.procfile[second].command)
		d.procfile = slices.Delete(d.procfile, second, second+1)
	}
}

// dropDevServer removes the Procfile's web line if it starts a development server, so that init chooses a production
// server instead. If another line starts a development server, init only asks the user to change it.
func (d *draft) dropDevServer() {
	if web := indexOf(d.procfile, webProgram); web >= 0 && startsDevServer(d.project, d.procfile[web].command) {
		d.assume("The Procfile's web is not used, because it starts a development server: %s", d.procfile[web].command)
		d.procfile = slices.Delete(d.procfile, web, web+1)
		d.hasDroppedWeb = true
	}
	d.reportDevTools()
}

func (d *draft) reportDevTools() {
	for _, line := range d.procfile {
		if line.kind != onRequest && startsDevServer(d.project, line.command) {
			d.addTask("Change the command of %s, which starts a tool for development.", line.name)
		}
	}
}

// runOnlyLine makes the Procfile's only line, apart from a release step, permanent if the app has no other program.
func (d *draft) runOnlyLine() {
	hasProposal := slices.ContainsFunc(d.programs, func(p program) bool { return p.command != skeletonCommand })
	if hasProposal || d.hasProcfilePrograms() || d.hasDroppedWeb {
		return
	}
	isOnRequest := func(p program) bool { return p.kind == onRequest }
	first := slices.IndexFunc(d.procfile, isOnRequest)
	if first < 0 || slices.ContainsFunc(d.procfile[first+1:], isOnRequest) {
		return
	}
	d.procfile[first].kind = permanent
	d.programs = nil // The line replaces the skeleton.
	d.reportDevTools()
}

func hasFixedPort(command string) bool {
	return !usesPortVariable(command) && regexp.MustCompile(`(?i)(:|-p |port[ =])\d{2,5}\b`).MatchString(command)
}

func usesPortVariable(command string) bool {
	return regexp.MustCompile(`\$\{?PORT\b`).MatchString(command)
}

func (d *draft) hasProcfilePrograms() bool {
	return slices.ContainsFunc(d.procfile, func(p program) bool { return p.kind == permanent || p.kind == clock })
}

// procfileMentions reports whether a command of the Procfile has a word that matches a regular expression.
func (d *draft) procfileMentions(expression string) bool {
	word := regexp.MustCompile(`\b(` + expression + `)\b`)
	return slices.ContainsFunc(d.procfile, func(p program) bool { return word.MatchString(p.command) })
}
