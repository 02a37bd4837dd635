package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ingress/domain"
)

const (
	// webProgram is the name of the program that gets the domain.
	webProgram = "web"
	// skeletonCommand fails, so that an unedited skeleton cannot be deployed.
	skeletonCommand = `echo "edit supvisors.conf: [program:web] needs the command that starts your server" >&2 && exit 1`
)

type program struct{ name, command string }

// draft collects the content of an app file. Its commands are shell text, without the escapes of the file's syntax.
type draft struct {
	project *project
	domains []domain.Entry
	report  Report

	// procfile holds the lines of the Procfile, including release.
	procfile []program
	programs []program
	// prepare holds the steps of the option prepare.
	prepare     []string
	prepareOnce string
	environment []string
	// toolFolders lists the folders of installed tools, which the Procfile's commands expect in PATH.
	toolFolders []string
	// startScript is the script that "npm start" runs.
	startScript string
	// buildsOnHosts is true if prepare runs the project's build script.
	buildsOnHosts bool
	// excluded and restored hold patterns for the option exclude; those in restored lack their "!".
	excluded, restored []string
	shared             []string
	isSticky           bool
}

func (d *draft) assume(format string, args ...any) {
	d.report.Assumptions = appendNew(d.report.Assumptions, fmt.Sprintf(format, args...))
}

func (d *draft) addTask(format string, args ...any) {
	d.report.Tasks = appendNew(d.report.Tasks, fmt.Sprintf(format, args...))
}

func (d *draft) requireTools(tools ...string) {
	d.report.HostTools = appendNew(d.report.HostTools, tools...)
}

func (d *draft) exclude(patterns ...string) { d.excluded = appendNew(d.excluded, patterns...) }

// appendNew appends the items that list lacks.
func appendNew(list []string, items ...string) []string {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// proposeProgram adds a stack's usual program, unless the Procfile decides which programs run.
func (d *draft) proposeProgram(name, command string) {
	if !d.hasProcfilePrograms() {
		d.programs = append(d.programs, program{name: name, command: command})
	}
}

// proposeMigration sets a stack's usual migration, unless the Procfile has its own.
func (d *draft) proposeMigration(command string) {
	if indexOf(d.procfile, releaseProcess) < 0 && !d.procfileMentions("migrate|db:prepare") {
		d.prepareOnce = command
	}
}

func indexOf(programs []program, name string) int {
	return slices.IndexFunc(programs, func(p program) bool { return p.name == name })
}

// completePrograms adds the Procfile's commands, or the skeleton if there is no program, and reports all commands.
func (d *draft) completePrograms() {
	for _, p := range d.procfile {
		if len(d.toolFolders) > 0 {
			p.command = `export PATH="$PWD/` + strings.Join(d.toolFolders, ":$PWD/") + `:$PATH"; ` + p.command
		} else {
			d.requireExecutableOf(p.command)
		}
		if p.name == releaseProcess {
			d.prepareOnce = p.command
		} else {
			d.programs = append(d.programs, p)
		}
	}
	if len(d.prepare) > 0 {
		d.assume("Each host prepares a version with: %s", strings.Join(d.prepare, " && "))
	}
	if d.prepareOnce != "" {
		d.assume("One host runs this in each deploy: %s", d.prepareOnce)
	}
	if len(d.programs) == 0 {
		d.programs = []program{{name: webProgram, command: skeletonCommand}}
	}
	for _, p := range d.programs {
		if p.command == skeletonCommand {
			d.addTask("Edit command in [program:web]. No start command was found, so the file is only a skeleton.")
		} else {
			d.assume("The program %s starts with: %s", p.name, p.command)
		}
	}
	hasWeb := indexOf(d.programs, webProgram) >= 0
	switch {
	case hasWeb && len(d.domains) > 0:
		d.assume("The program web serves HTTP on 127.0.0.1, at the port in $PORT.")
	case hasWeb:
		d.assume("The program web listens on the port in $PORT. To publish it, set domain in [program:web].")
	case len(d.domains) > 0:
		d.addTask("Add domain=%s to the program that serves HTTP. --domain had no effect, "+
			"because the Procfile has no process named web.", d.formatDomains())
	}
	if hasWeb && len(d.domains) > 0 {
		d.assume("A deploy compares the front page with the previous version's. To also notice later that it answers " +
			"400 or 500, set ready_check=http://127.0.0.1:%%(port)d/")
	} else if hasWeb {
		d.assume("A deploy checks only that the port of web is open. To catch a site that answers 400 or 500, " +
			"set ready_check=http://127.0.0.1:%%(port)d/")
	}
}

// requireExecutableOf names the executable of a command as a tool of the hosts, unless it is a file of the project.
func (d *draft) requireExecutableOf(command string) {
	start := regexp.MustCompile(`^(?:(?:\w+=\S*|exec|env|export|cd \S+|&&)\s+)*(\S*)`)
	name := start.FindStringSubmatch(command)[1]
	isShellWord := slices.Contains([]string{"if", "for", "while", "until", "case", "set", "trap", "echo"}, name)
	if !isShellWord && regexp.MustCompile(`^(\w[\w.-]*|/[\w./-]+)$`).MatchString(name) {
		d.requireTools(name)
	}
}
