package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// maxProcs bounds numprocs, so that a slip of the keyboard does not fill the memory.
const maxProcs = 10000

// programSpec is what a section with a command says of one of its processes.
type programSpec struct {
	process.Spec
	names       string // process_name, unexpanded
	count, from int    // numprocs and numprocs_start
	pattern     string // restart_file_pattern
}

// options returns all options of a [program:x].
func (p *programSpec) options(s *section) []option {
	return slices.Concat(p.shared(), p.each(s), p.added(s), new(socketOptions).options(s))
}

// shared returns the options that all processes of a section have in common, in the order in which Supervisor reads them.
func (p *programSpec) shared() []option {
	return []option{
		row("priority", "999", "lower numbers start first and stop last", &p.Priority, ini.Int),
		row("autostart", "true", "start with the daemon", &p.Autostart, ini.Bool),
		row("autorestart", "unexpected",
			"restart after an end: true, false, or unexpected, for statuses that exitcodes does not list",
			&p.Autorestart, parseAutorestart),
		row("startsecs", "1", "seconds that the program must run to count as started", &p.StartSecs, ini.Int),
		row("startretries", "3", "how many starts may fail before the program is FATAL", &p.StartRetries, ini.Int),
		row("stopsignal", "TERM", "the signal that stops the program: TERM, HUP, INT, QUIT, KILL, USR1 or USR2",
			&p.StopSignal, ini.Signal),
		row("stopwaitsecs", "10", "seconds between the stop signal and SIGKILL", &p.StopWaitSecs, ini.Int),
		row("stopasgroup", "false", "send the stop signal to the whole process group", &p.StopAsGroup, ini.Bool),
		row("killasgroup", "false", "send SIGKILL to the whole process group; always true with stopasgroup",
			&p.KillAsGroup, ini.Bool),
		row("exitcodes", "0", "exit statuses that are no failure, separated by commas", &p.ExitCodes, ini.ExitCodes),
		row("redirect_stderr", "false", "write standard error to the log of standard output", &p.RedirectStderr,
			ini.Bool),
		row("numprocs", "1", "how many processes the program has", &p.count, parseNumprocs),
		row("numprocs_start", "0", "the number of the first process", &p.from, ini.Int),
		row("stdout_capture_maxbytes", "0", captured, &p.Stdout.CaptureBytes, ini.ByteSize),
		row("stdout_events_enabled", "false", "send all output as events", &p.Stdout.EventsEnabled, ini.Bool),
		row("stderr_capture_maxbytes", "0", captured, &p.Stderr.CaptureBytes, ini.ByteSize),
		row("stderr_events_enabled", "false", "send all output as events", &p.Stderr.EventsEnabled, ini.Bool),
		{
			name:  "serverurl",
			value: "AUTO",
			text:  "the value of SUPERVISOR_SERVER_URL; AUTO is the address of this daemon",
			field: part{
				write: p.setServerURL,
				read:  func() any { return [...]any{p.ServerURL, p.AutoServerURL} },
			},
		},
		row("user", "nobody", "e.g. the user that runs the program, if the daemon is root", &p.UID,
			func(name string) (int, error) { p.User = name; return ini.UID(name) }),
		row("umask", "022", "e.g. the umask of the program; without it, the umask of the daemon", &p.Umask, ini.Octal),
		apart("process_name", "%(program_name)s",
			"the name of each process; with numprocs above 1 it must contain %(process_num)d", &p.Name),
	}
}

const captured = "bytes between <!--XSUPERVISOR:BEGIN--> and END that become an event; 0 for none"

// each returns Supervisor's options that may differ between the processes of a section.
func (p *programSpec) each(s *section) []option {
	return slices.Concat([]option{
		apart("environment", `A="1",B="2"`, "e.g. variables for the program", &p.Environment),
		row("directory", "/tmp", "e.g. the working directory of the program", &p.Directory, plain),
	}, s.log("stdout", &p.Stdout), s.log("stderr", &p.Stderr), []option{
		row("command", "/bin/cat", `e.g. needed; runs without a shell; a name without "/" is looked for in PATH`,
			&p.Command, plain),
	})
}

// specs reads a program, eventlistener or fcgi-program section: one Spec for each of its numprocs, by priority and name. env is
// the environment of [supervisord].
func (l *loader) specs(name, group string, env []process.EnvVar) []*process.Spec {
	s := l.section(name)
	s.tells = true
	short, _ := groupName(sectionName(name)) // the reader of the group has checked it
	s.vars["program_name"], s.vars["group_name"], s.vars["host_node_name"] = short, group, l.host

	before := len(l.problems)
	r := l.programs()
	r.programSpec, r.section = r.fresh, *s
	r.Program = short
	r.Group = group
	if s.isScheduled() {
		r.Autostart = false
		r.Autorestart = process.RestartNever
		r.StartSecs = 0
	}
	s.readGiven(r.shared)
	all := r.programSpec
	if _, given := s.lookup("killasgroup"); !given {
		all.KillAsGroup = all.StopAsGroup
	}
	s.processName(&all)
	if all.StopAsGroup && !all.KillAsGroup {
		s.failWith(s.pos(), "",
			ini.Errorf(ini.KindStopWithoutKillAsGroup, "Cannot set stopasgroup=true and killasgroup=false"))
	}
	var specs []*process.Spec
	for i := range all.count {
		one := *s
		one.vars = maps.Clone(s.vars)
		one.vars["process_num"], one.vars["numprocs"] = all.from+i, all.count
		r.programSpec = all
		r.Index = i
		spec := one.process(r, env)
		if len(l.problems) > before {
			return nil // the other processes have the same problems
		}
		specs = append(specs, spec)
	}
	slices.SortStableFunc(specs, func(a, b *process.Spec) int { return strings.Compare(a.Name, b.Name) })
	return specs
}

// programReader reads one process after the other into the same variable, so that its tables are made once: there may be thousands.
type programReader struct {
	programSpec
	section             section // whose options are read
	fresh               programSpec
	shared, each, added []option
}

func (l *loader) programs() *programReader {
	if l.reader == nil {
		r := &programReader{section: *blankSection()}
		r.UID = -1
		r.Umask = -1
		r.shared, r.each, r.added = r.programSpec.shared(), r.programSpec.each(
			&r.section), r.programSpec.added(&r.section)
		for _, o := range slices.Concat(r.shared, r.each, r.added) {
			o.reset()
		}
		r.fresh, l.reader = r.programSpec, r
	}
	return l.reader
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

// processName reads the expression of the processes' names, which stays unexpanded.
func (s *section) processName(p *programSpec) {
	v, ok := s.lookup("process_name")
	if !ok {
		v = ini.Value{Text: "%(program_name)s", Pos: s.pos()}
	}
	var err error
	p.names, err = groupName(v.Text)
	if err == nil && p.count > 1 && !strings.Contains(p.names, "%(process_num)") {
		err = ini.Errorf(ini.KindMissingProcessNum,
			"%%(process_num) must be present within process_name when numprocs > 1")
	}
	if err != nil {
		s.failWith(v.Pos, "process_name", err)
	}
}

// process reads what depends on the number of the process.
func (s *section) process(p *programReader, env []process.EnvVar) *process.Spec {
	own, ok := s.environment(s.expandOnce)
	s.noEnviron = !ok
	for _, e := range own {
		s.vars["ENV_"+e.Name] = e.Value.Reveal()
	}
	p.Environment = merge(env, own)
	p.section = *s
	s.readGiven(p.each)
	if p.RedirectStderr {
		if p.Stderr.File != "" && p.Stderr.File != autoLog {
			at := s.place("stderr_logfile")
			s.warnAt(at, "stderr_logfile", fmt.Sprintf("For [%s], redirect_stderr=true but stderr_logfile "+
				"has also been set to a filename, the filename has been ignored", s.in("stderr_logfile", at)))
		}
		p.Stderr.File = ""
		p.Stderr.Copies = nil
	}
	if _, given := s.lookup("command"); !given {
		s.failWith(s.pos(), "", ini.Errorf(ini.KindMissingCommand, "program section %s does not specify a command",
			s.name))
	}
	spec := s.beyond(p)
	var err error
	spec.Name, err = s.expand(p.names, "process_name")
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

// groupName returns the name of a group or process without the blanks around it. The error says that it cannot be used: the listener protocol and the
// web pages give a blank, ':' and '/' a meaning.
func groupName(s string) (string, error) {
	name := strings.TrimSpace(s)
	for _, char := range []string{" ", ":", "/"} {
		if strings.Contains(name, char) {
			return name, fmt.Errorf("Invalid name: %s because of character: %s", ini.Repr(s), ini.Repr(char))
		}
	}
	return name, nil
}

// sectionName returns what follows the prefix of a section's name.
func sectionName(section string) string {
	_, name, _ := strings.Cut(section, ":")
	return name
}

// merge lays the later variables over the earlier ones; a name keeps its first place.
func merge(earlier, later []process.EnvVar) []process.EnvVar {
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
