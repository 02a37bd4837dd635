package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// maxProcs limits numprocs, so that a typo cannot exhaust the memory.
const maxProcs = 10000

// programSpec holds the options of one process, including those that process.Spec has no field for.
type programSpec struct {
	process.Spec
	// nameTemplate is the process_name option before its placeholders are expanded.
	nameTemplate            string
	numprocs, numprocsStart int
	// pattern is the restart_file_pattern option.
	pattern string
	// replicas is zero unless the program has replicas.
	replicas process.ReplicaOptions
	// isStatic is true if static stands in for command, even if its value is invalid.
	isStatic bool
}

// options returns all options of a [program:x].
func (p *programSpec) options(s *section) []option {
	return slices.Concat(p.sharedOptions(s), p.perProcessOptions(s), p.replicaOptions(), p.webOptions(),
		p.staticOptions(s), p.extensionOptions(s), new(socketOptions).options(s))
}

// sharedOptions returns the options that all processes of a section have in common, in the order in which
// Supervisor reads them.
func (p *programSpec) sharedOptions(s *section) []option {
	return []option{
		newOption("priority", "999", "lower numbers start first and stop last", &p.Priority, ini.Int).open(),
		newOption("autostart", "true",
			"start the program when the daemon starts; false by default with schedule, "+
				"and in a set if the rules start the program",
			&p.Autostart, ini.Bool).open(),
		newOption("autorestart", "unexpected",
			"restart the program when it exits: true, false, or unexpected (only if the status is not in "+
				"exitcodes); true by default with replicas, but false with schedule",
			&p.Autorestart, parseAutorestart).open(),
		newOption("startsecs", "1",
			"seconds that the program must stay up for its start to succeed; 0 by default with schedule",
			&p.StartSecs, timespec.WithUnits(ini.Int)).open(),
		newOption("startretries", "3", "how many times a failed start is retried before the program becomes FATAL",
			&p.StartRetries, ini.Int).open(),
		newOption("stopsignal", "TERM", "the signal that stops the program: TERM, HUP, INT, QUIT, KILL, USR1 or USR2",
			&p.StopSignal, ini.Signal).open(),
		newOption("stopwaitsecs", "10", "seconds between the stop signal and SIGKILL; in an app, the default is 30",
			&p.StopWaitSecs, timespec.WithUnits(ini.Int)).open(),
		newOption("stopasgroup", "false", "send the stop signal to the whole process group",
			&p.StopAsGroup, ini.Bool).open(),
		newOption("killasgroup", "false", "send SIGKILL to the whole process group; always true with stopasgroup",
			&p.KillAsGroup, ini.Bool).open(),
		newOption("exitcodes", "0", "the exit statuses that count as success, separated by commas",
			&p.ExitCodes, ini.ExitCodes).open(),
		newOption("redirect_stderr", "false", "write standard error to the log of standard output",
			&p.RedirectStderr, ini.Bool).open(),
		newOption("numprocs", "1", "how many processes the program has", &p.numprocs, parseNumprocs),
		newOption("numprocs_start", "0", "the value of %(process_num)d for the first process",
			&p.numprocsStart, ini.Int),
		newOption("stdout_capture_maxbytes", "0", captureHelp, &p.Stdout.CaptureBytes, ini.ByteSize).openIf(removed()),
		newOption("stdout_events_enabled", "false", "send the output to event listeners as PROCESS_LOG events",
			&p.Stdout.EventsEnabled, ini.Bool).openIf(removed()),
		newOption("stderr_capture_maxbytes", "0", captureHelp, &p.Stderr.CaptureBytes, ini.ByteSize).openIf(removed()),
		newOption("stderr_events_enabled", "false", "send the output to event listeners as PROCESS_LOG events",
			&p.Stderr.EventsEnabled, ini.Bool).openIf(removed()),
		{
			name:  "serverurl",
			value: "AUTO",
			text:  "the value of SUPERVISOR_SERVER_URL; AUTO is the address of this daemon",
			field: funcField{
				write: p.setServerURL,
				read:  func() any { return [...]any{p.ServerURL, p.AutoServerURL} },
			},
		},
		newOption("user", "nobody",
			"the user that runs the program, if the daemon is root",
			&p.UID,
			func(name string) (int, error) { return p.setUser(s, name) }).
			defaultingTo("the daemon's user, or in an app the app's user").openIf(userOfApp()),
		newOption("umask", "022", "the umask of the program",
			&p.Umask, ini.Octal).defaultingTo("the daemon's umask").open(),
		manualOption("process_name", "%(program_name)s",
			"the name of each process; with numprocs above 1 it must contain %(process_num)d", &p.Name),
	}
}

const captureHelp = "the maximum size of output between <!--XSUPERVISOR:BEGIN--> and " +
	"<!--XSUPERVISOR:END--> that is captured as an event; 0 turns capturing off"

// perProcessOptions returns the Supervisor options that may differ between the processes of a section.
func (p *programSpec) perProcessOptions(s *section) []option {
	return slices.Concat([]option{
		manualOption("environment", `A="1",B="2"`, "environment variables for the program", &p.Environment).
			withoutDefault().open(),
		newOption("directory", "/tmp",
			"the working directory of the program",
			&p.Directory, parseString).
			defaultingTo("the daemon's directory, or in an app the folder of the version").openIf(unprotected()),
	}, s.logOptions("stdout", &p.Stdout), s.logOptions("stderr", &p.Stderr), []option{
		newOption("command", "/bin/cat",
			`the command line, which needs shell=true for shell syntax; a name without "/" is looked up in PATH`,
			&p.Command, parseString).required().open(),
	})
}

// readSharedOptions begins to read a program, eventlistener or fcgi-program section. It returns the section's reader
// and the options that all its processes have in common.
func (l *loader) readSharedOptions(name, group string) (*section, programSpec) {
	s := l.section(name)
	s.appendsLocation = true
	short, _ := parseGroupName(sectionName(name)) // The caller has already reported an invalid name.
	s.vars["program_name"] = short
	s.vars["group_name"] = group
	s.vars["host_node_name"] = l.host

	r := l.programReader()
	r.programSpec = r.defaults
	r.section = *s
	r.Program = short
	r.Group = group
	hasReplicas := HasReplicas(l.doc, name)
	if hasReplicas {
		r.Autorestart = process.RestartAlways
	}
	if s.isScheduled() {
		r.Autostart = false
		r.Autorestart = process.RestartNever
		r.StartSecs = 0
	}
	s.readGiven(r.shared)
	all := r.programSpec
	if l.scope != nil && all.User == "" {
		all.User = l.scope.User
		all.UID = l.scope.App.UID
	}
	if _, given := s.lookup("killasgroup"); !given {
		all.KillAsGroup = all.StopAsGroup
	}
	s.readWebOptions(&all)
	s.readRedirects(&all)
	s.readStaticOptions(&all)
	if !hasReplicas {
		s.readProcessName(&all)
	}
	if all.StopAsGroup && !all.KillAsGroup {
		s.failWith(s.pos(), "",
			ini.Errorf(ini.KindStopWithoutKillAsGroup, "Cannot set stopasgroup=true and killasgroup=false"))
	}
	return s, all
}

// readSpecs reads a program, eventlistener or fcgi-program section. It returns one Spec per process, sorted by
// name, and a template if the program has replicas. env holds the variables from [supervisord] environment.
func (l *loader) readSpecs(name, group string, env []process.EnvVar) ([]*process.Spec, *ReplicaTemplate) {
	before := len(l.problems)
	s, all := l.readSharedOptions(name, group)
	if HasReplicas(l.doc, name) {
		return s.readReplicas(&all, env)
	}
	s.checkWithoutReplicas()
	r := l.programReader()
	var specs []*process.Spec
	for i := range all.numprocs {
		one := *s
		one.vars = maps.Clone(s.vars)
		one.vars["process_num"] = all.numprocsStart + i
		one.vars["numprocs"] = all.numprocs
		r.programSpec = all
		r.Index = i
		spec := one.readProcess(r, env)
		one.completeForApp(spec)
		if len(l.problems) > before {
			return nil, nil // The remaining processes would have the same problems.
		}
		specs = append(specs, spec)
	}
	sortByName(specs)
	return specs, nil
}

func sortByName(specs []*process.Spec) {
	slices.SortStableFunc(specs, func(a, b *process.Spec) int { return strings.Compare(a.Name, b.Name) })
}

// programReader reads all processes, one at a time, into the same programSpec. The option tables point into
// that spec, so they are built only once, even for thousands of processes.
type programReader struct {
	programSpec
	// section is the section that is currently being read.
	section                        section
	defaults                       programSpec
	shared, perProcess, extensions []option
}

func (l *loader) programReader() *programReader {
	if l.reader == nil {
		r := &programReader{section: *blankSection()}
		r.UID = -1
		r.Umask = -1
		r.shared = r.programSpec.sharedOptions(&r.section)
		r.perProcess = r.programSpec.perProcessOptions(&r.section)
		r.extensions = r.programSpec.extensionOptions(&r.section)
		for _, o := range slices.Concat(r.shared, r.perProcess, r.extensions) {
			o.reset()
		}
		r.defaults = r.programSpec
		l.reader = r
	}
	return l.reader
}

// programReaders is a pool of readers for code that handles a single spec. Building a reader's option tables costs more
// than building the spec.
var programReaders = sync.Pool{New: func() any { return new(loader).programReader() }}

// release clears the section that r has read, and returns r to programReaders.
func (r *programReader) release() {
	r.programSpec = r.defaults
	r.section = *blankSection()
	programReaders.Put(r)
}

func parseNumprocs(s string) (int, error) {
	n, err := ini.Int(s)
	if err == nil && n > maxProcs {
		err = fmt.Errorf("%d is above upper bound (%d)", n, maxProcs)
	}
	return max(n, 0), err
}

func (p *programSpec) setServerURL(text string) error {
	url := strings.TrimSpace(text)
	p.AutoServerURL = url == "" || strings.EqualFold(url, "auto")
	if p.AutoServerURL {
		text = ""
	}
	p.ServerURL = text
	return nil
}

// readProcessName reads and validates the process_name option without expanding its placeholders.
func (s *section) readProcessName(p *programSpec) {
	v, ok := s.lookup("process_name")
	if !ok {
		v = ini.Value{Text: "%(program_name)s", Pos: s.pos()}
	}
	var err error
	p.nameTemplate, err = parseGroupName(v.Text)
	if err == nil && p.numprocs > 1 && !strings.Contains(p.nameTemplate, "%(process_num)") {
		err = ini.Errorf(ini.KindMissingProcessNum,
			"%%(process_num) must be present within process_name when numprocs > 1")
	}
	if err != nil {
		s.failWith(v.Pos, "process_name", err)
	}
}

// readProcess reads the options that may depend on %(process_num)d, and returns the finished spec.
func (s *section) readProcess(p *programReader, env []process.EnvVar) *process.Spec {
	own, ok := s.readEnvironment(s.expandOnce)
	s.hasBadEnvironment = !ok
	if port := assignedPort(&p.Spec); port != 0 {
		own = s.withPortVariable(own, port)
	}
	for _, e := range own {
		s.vars["ENV_"+e.Name] = e.Value.Reveal()
	}
	p.Environment = mergeEnv(env, own)
	p.section = *s
	s.readGiven(p.perProcess)
	if p.RedirectStderr {
		if p.Stderr.File != "" && p.Stderr.File != autoLog {
			at := s.optionPos("stderr_logfile")
			s.warnAt(at, "stderr_logfile", fmt.Sprintf("For [%s], redirect_stderr=true but stderr_logfile "+
				"has also been set to a filename, the filename has been ignored",
				s.definingSection("stderr_logfile", at)))
		}
		p.Stderr.File = ""
		p.Stderr.Copies = nil
	}
	if _, given := s.lookup("command"); !given && !p.isStatic {
		s.failWith(s.pos(), "", ini.Errorf(ini.KindMissingCommand, "program section %s does not specify a command",
			s.name))
	}
	spec := s.readExtensions(p)
	s.dropMisplacedMigration(spec)
	var err error
	spec.Name, err = s.expand(p.nameTemplate, "process_name")
	if err != nil {
		v, _ := s.lookup("process_name")
		s.failWith(v.Pos, "process_name", err)
	}
	return spec
}

func parseAutorestart(s string) (process.Autorestart, error) {
	text := strings.ToLower(s)
	if text == "unexpected" {
		return process.RestartUnexpected, nil
	}
	always, err := ini.Bool(text)
	switch {
	case err != nil:
		return 0, ini.Errorf(ini.KindBadAutorestart, "invalid 'autorestart' value %s", ini.Repr(text))
	case always:
		return process.RestartAlways, nil
	}
	return process.RestartNever, nil
}

// parseGroupName trims and validates the name of a group or process. Spaces, colons and slashes are invalid,
// because they are separators in the event listener protocol and in the web pages.
func parseGroupName(s string) (string, error) {
	name := strings.TrimSpace(s)
	for _, char := range []string{" ", ":", "/"} {
		if strings.Contains(name, char) {
			return name, fmt.Errorf("Invalid name: %s because of character: %s", ini.Repr(s), ini.Repr(char))
		}
	}
	return name, nil
}

// sectionName returns the part of a section header after the first colon, such as "web" for "program:web".
func sectionName(section string) string {
	_, name, _ := strings.Cut(section, ":")
	return name
}

// mergeEnv merges two lists of environment variables. Later values win, but a variable keeps its original
// position.
func mergeEnv(earlier, later []process.EnvVar) []process.EnvVar {
	all := slices.Clone(earlier)
	if len(later) == 0 {
		return all
	}
	place := map[string]int{}
	for i, e := range all {
		place[e.Name] = i
	}
	for _, e := range later {
		if i, known := place[e.Name]; known {
			all[i] = e
		} else {
			place[e.Name] = len(all)
			all = append(all, e)
		}
	}
	return all
}
