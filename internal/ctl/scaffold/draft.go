package scaffold

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process/domain"
)

const (
	// webProgram is the name of the program that gets the domain.
	webProgram = "web"
	// skeletonCommand fails, so that an unedited skeleton cannot be deployed.
	skeletonCommand = `echo "edit supvisors.conf: [program:web] needs the command that starts your server" >&2 && exit 1`
)

type program struct {
	name, command string
	// setup is shell text that precedes the command.
	setup string
	// static and fallback take the place of the command.
	static, fallback string
	kind             programKind
}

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
	// webEnvironment holds the variables that only the program web gets.
	webEnvironment []string
	// hasDroppedWeb is true if the Procfile's web was a development server.
	hasDroppedWeb bool
	// tools lists the tools and frameworks that the project uses (see rows), except those already in report.Sources.
	tools []string
	// toolFolders lists the folders of installed tools, which the Procfile's commands expect in PATH.
	toolFolders []string
	// startScript is the script that "npm start" runs.
	startScript string
	// buildsOnHosts is true if prepare runs the project's build script.
	buildsOnHosts bool
	// needsPHPServer is true if a command needs the files for php-fpm and Apache.
	needsPHPServer bool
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

// needsProgram reports whether init must choose the command of the named program. That is the case if the Procfile
// lacks the name and has no long-running program, or if its web line was dropped and name is web.
func (d *draft) needsProgram(name string) bool {
	return indexOf(d.procfile, name) < 0 && (!d.hasProcfilePrograms() || name == webProgram && d.hasDroppedWeb)
}

// proposeProgram adds a stack's usual program, unless the Procfile decides which programs run.
func (d *draft) proposeProgram(name, command string) (isAdded bool) {
	if !d.needsProgram(name) {
		return false
	}
	d.programs = append(d.programs, program{name: name, command: command, kind: classifyLine(name, command)})
	return true
}

// proposeMigration sets a stack's usual migration, unless the Procfile runs its own in each deploy.
func (d *draft) proposeMigration(command string) (isSet bool) {
	migration := regexp.MustCompile(`\b(migrate|db:prepare|db upgrade|alembic upgrade)\b`)
	if slices.ContainsFunc(d.procfile, func(p program) bool {
		return p.kind == releaseStep || p.kind != onRequest && migration.MatchString(p.command)
	}) {
		return false
	}
	d.prepareOnce = command
	return true
}

func indexOf(programs []program, name string) int {
	return slices.IndexFunc(programs, func(p program) bool { return p.name == name })
}

// completePrograms adds the Procfile's commands, or the skeleton if there is no program, and reports all commands.
func (d *draft) completePrograms() {
	if len(d.tools) > 0 {
		d.assume("The project also uses: %s", strings.Join(d.tools, ", "))
	}
	if d.needsProgram(webProgram) && indexOf(d.programs, webProgram) < 0 {
		d.programs = slices.Insert(d.programs, 0, program{name: webProgram, command: skeletonCommand})
	}
	for _, p := range d.procfile {
		if len(d.toolFolders) == 0 && p.kind != onRequest {
			d.requireExecutableOf(p.command)
		}
		if p.command != skeletonCommand && mayNeedBash(p.command) {
			p.command = d.runInBash(p.command)
		}
		if len(d.toolFolders) > 0 {
			p.command = `export PATH="$PWD/` + strings.Join(d.toolFolders, ":$PWD/") + `:$PATH"; ` + p.command
		}
		p.command = p.setup + p.command
		if p.kind == releaseStep {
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
	for _, p := range d.programs {
		d.describeProgram(p)
	}
	hasWeb := indexOf(d.programs, webProgram) >= 0
	isStatic := hasWeb && d.programs[indexOf(d.programs, webProgram)].static != ""
	switch {
	case isStatic && len(d.domains) > 0:
	case hasWeb && len(d.domains) > 0:
		d.assume("The program web serves HTTP on 127.0.0.1, at the port in $PORT.")
	case hasWeb:
		d.assume("The program web listens on the port in $PORT. To publish it, set domain in [program:web].")
	case len(d.domains) > 0:
		d.addTask("Add domain=%s to the program that serves HTTP. --domain had no effect, "+
			"because the Procfile has no process named web.", d.formatDomains())
	}
	if isStatic {
		return
	}
	if hasWeb && len(d.domains) > 0 {
		d.assume("A deploy compares the front page with the previous version's. To also notice later that it answers " +
			"400 or 500, set ready_check=http://127.0.0.1:%%(port)d/")
	} else if hasWeb {
		d.assume("A deploy checks only that the port of web is open. To catch a site that answers 400 or 500, " +
			"set ready_check=http://127.0.0.1:%%(port)d/")
	}
}

func (d *draft) describeProgram(p program) {
	switch {
	case p.command == skeletonCommand:
		d.addTask("Edit command in [program:web]. No start command was found, so the file is only a skeleton.")
	case p.fallback != "":
		d.assume("The program %s serves the files in %s, and %s for other routes.", p.name, p.static, p.fallback)
	case p.static != "":
		d.assume("The program %s serves the files in %s", p.name, p.static)
	case p.kind == onRequest:
		name := d.report.App + ":" + p.name
		d.assume("The program %s has replicas=0, so it does not start. To keep it running: supervisorctl scale %s=1",
			p.name, name)
		d.assume("To run %s once: supervisorctl run %s -- sh -c %s", p.name, d.report.App, shellword.Quote(p.command))
	default:
		d.assume("The program %s starts with: %s", p.name, p.command)
	}
}

// requireExecutableOf names the executable of a command as a tool of the hosts, unless it is a file of the project.
func (d *draft) requireExecutableOf(command string) {
	start := regexp.MustCompile(`^(?:(?:\w+=\S*|exec|env|export|cd \S+|&&)\s+)*(\S*)`)
	name := start.FindStringSubmatch(command)[1]
	isShellWord := slices.Contains([]string{"if", "for", "while", "until", "case"}, name) || isBuiltin(name)
	if !isShellWord && regexp.MustCompile(`^(\w[\w.-]*|/[\w./-]+)$`).MatchString(name) {
		d.requireTools(name)
	}
}
