package config

import (
	"cmp"
	"fmt"
	"os"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// options returns the options of the section in the order in which Supervisor reads them.
func (d *Supervisord) options(s *section) []option {
	return []option{
		newOption("minfds", "1024", "the daemon raises its limit of open files to this number", &d.MinFDs, ini.Int),
		newOption("minprocs", "200", "the daemon raises its limit of processes to this number", &d.MinProcs, ini.Int),
		newOption("directory", "/tmp", "the directory that the daemon changes to when it moves to the background",
			&d.Directory, ini.ExistingDirectory).withoutDefault(),
		newOption("user", "nobody", "the user that the daemon switches to if root starts it",
			&d.User, parseString).withoutDefault(),
		newOption("umask", "022", "the umask of the daemon and its programs", &d.Umask, ini.Octal),
		newOption("logfile", "/tmp/supervisord.log",
			"the daemon's log file",
			&d.Logfile, ini.ExistingDirPath).defaultingTo("supervisord.log in the current directory"),
		newOption("logfile_maxbytes", "50MB", "the size at which the log is rotated; 0 never rotates it",
			&d.LogMaxBytes, ini.ByteSize),
		newOption("logfile_backups", "10", "how many rotated logs are kept", &d.LogBackups, ini.Int),
		newOption("loglevel", "info", "the log level: critical, error, warn, info, debug, trace or blather",
			&d.LogLevel, ini.Level),
		newOption("pidfile", "/tmp/supervisord.pid",
			"the file that holds the daemon's process ID",
			&d.Pidfile, ini.ExistingDirPath).defaultingTo("supervisord.pid in the current directory"),
		newOption("identifier", defaultIdentifier, "the name of this daemon, in file names and for event listeners",
			&d.Identifier, parseString),
		newOption("nodaemon", "false", "stay in the foreground and print the log", &d.NoDaemon, ini.Bool),
		newOption("silent", "false", "do not print the log when running in the foreground", &d.Silent, ini.Bool),
		newOption("childlogdir", "/tmp",
			"the directory for the AUTO log files of programs",
			&d.ChildLogDir, ini.ExistingDirectory).defaultingTo("the system's temporary directory"),
		newOption("nocleanup", "false", "do not delete old AUTO log files at startup", &d.NoCleanup, ini.Bool),
		newOption("strip_ansi", "false", "remove ANSI escape sequences, such as colours, from the logs of programs",
			&d.StripANSI, ini.Bool),
		manualOption("environment", `A="1",B="2"`, "environment variables for all programs", &d.Environment).
			withoutDefault(),
		// profile_options configures Python's profiler. It is accepted and ignored.
		{name: "profile_options", isReadElsewhere: true},
		newOption("print_output", "false",
			"in the foreground, print each program's output, prefixed with its name, instead of writing AUTO log files",
			&d.PrintOutput, ini.Bool),
		newOption("state_dir", "/var/lib/supvisors",
			"the folder for the node's persistent state",
			&d.StateDir, s.resolvePath).
			defaultingTo("the path of pidfile with the extension .state, under /var/lib/supvisors instead of /run if possible"),
		newOption("restore_state", "false",
			"remember which programs users started and stopped, and restore that at startup",
			&d.RestoreState, ini.Bool),
		newOption("leftovers", "stop",
			"what to do at startup with orphans that a killed daemon left running: stop, keep or ignore",
			&d.Leftovers, ParseLeftovers),
		newOption("history", "true", "record events and user actions for supervisorctl history", &d.History, ini.Bool),
		newOption("history_maxbytes", "10MB", "the maximum size of the history",
			&d.HistoryBytes, minSizeParser(64<<10, ini.ByteSize)),
		newOption("history_days", "30", "how many days of history are kept", &d.HistoryDays, parseCount),
		newOption("audit", "false", "record every call that changes something in a tamper-evident audit log",
			&d.Audit, ini.Bool),
		newOption("audit_maxbytes", "50MB", "the size at which the audit log is rotated; 0 never rotates it",
			&d.AuditBytes, ini.ByteSize),
		newOption("audit_backups", "10", "how many rotated audit files are kept", &d.AuditBackups, parseCount),
		newOption("edit_programs", "false",
			"let admins edit programs in the dashboard, which lets them run any command as the daemon's user",
			&d.EditPrograms, ini.Bool),
		newOption("fleet", "false",
			"accept apps from supervisorctl deploy and sets from supervisorctl apply; "+
				"an admin of any node can then run any command on this node",
			&d.Fleet, ini.Bool),
	}
}

// readSupervisord reads the [supervisord] section. Sections that are read later can use its environment
// variables as %(ENV_X)s.
func (l *loader) readSupervisord() Supervisord {
	s := l.section("supervisord")
	d := Supervisord{UID: -1, GID: -1, ChildLogDir: tempDir()}
	s.read(d.options(s))
	if v, ok := s.readEnvironment(s.expandTwice); ok {
		d.Environment = v
		for _, e := range v {
			l.env["ENV_"+e.Name] = e.Value.Reveal()
		}
	}
	return d
}

// minSizeParser wraps a parser of byte sizes so that it rejects values below the minimum.
func minSizeParser(least int64, parse func(string) (int64, error)) func(string) (int64, error) {
	return func(s string) (int64, error) {
		n, err := parse(s)
		if err == nil && n < least {
			err = fmt.Errorf("%s is less than %d KB", s, least>>10)
		}
		return n, err
	}
}

// expandTwice expands the daemon's environment option twice, as Supervisor 4.3 does, so a literal percent sign
// is written %%%%. If the second pass fails, the result of the first is used, which matches later Supervisor
// versions.
func (s *section) expandTwice(text string) (string, error) {
	once, err := s.expand(text, s.name+".environment")
	if err != nil {
		return "", err
	}
	if twice, err := s.expand(once, "environment"); err == nil {
		return twice, nil
	}
	return once, nil
}

func (s *section) expandOnce(text string) (string, error) { return s.expand(text, "environment") }

// readEnvironment parses the environment options that apply to the section, using expand to replace
// placeholders.
func (s *section) readEnvironment(expand func(string) (string, error)) (vars []process.EnvVar, ok bool) {
	ok = true
	for _, v := range Environment(s.doc, s.name) {
		more, isValid := s.parseVariables(v, expand)
		vars = mergeEnv(vars, more)
		ok = ok && isValid
	}
	return vars, ok
}

func (s *section) parseVariables(v ini.Value, expand func(string) (string, error)) ([]process.EnvVar, bool) {
	text, err := expand(v.Text)
	var pairs []ini.Pair
	var lost []string
	if err == nil {
		pairs, lost, err = ini.ReadPairs(text)
	}
	if err != nil {
		s.failWith(v.Pos, "environment", err)
		return nil, false
	}
	for _, token := range lost {
		text := ini.Repr(token) + ` is ignored: a value with such characters needs quotes, as in A="x y"`
		s.warn(Problem{
			Pos:       v.Pos,
			Section:   s.definingSection("environment", v.Pos),
			Key:       "environment",
			Text:      text,
			Sensitive: true,
		})
	}
	vars := make([]process.EnvVar, len(pairs))
	for i, p := range pairs {
		vars[i] = process.EnvVar{Name: p.Key, Value: secret.String(p.Value)}
	}
	return vars, true
}

// applyFlags overrides d with the command-line flags, and then resolves the user and the paths.
func (l *loader) applyFlags(d *Supervisord) {
	s := l.section("supervisord")
	for _, o := range d.options(s) {
		if value, given := l.flags.Values[o.name]; given {
			_ = o.set(value) // ParseFlags has already validated the value.
		}
	}
	_, isWritten := s.lookup("childlogdir")
	if !isWritten && l.flags.Values["childlogdir"] == "" && d.ChildLogDir == "/tmp" {
		d.LastingLogDir = "/var/tmp"
	}
	// A daemon in the background has no standard output to print to.
	d.PrintOutput = d.PrintOutput && d.NoDaemon
	d.Logfile = cmp.Or(d.Logfile, "supervisord.log")
	d.Pidfile = cmp.Or(d.Pidfile, "supervisord.pid")
	d.Identifier = cmp.Or(d.Identifier, defaultIdentifier)
	if user, ok := s.lookup("user"); ok || d.User != "" {
		s.resolveUser(d, user.Pos)
	}
	if d.Logfile != "syslog" {
		s.normalizePath("logfile", &d.Logfile)
	}
	s.normalizePath("pidfile", &d.Pidfile)
}

// resolveUser looks up the UID and GID of the user that the daemon switches to.
func (s *section) resolveUser(d *Supervisord, pos ini.Position) {
	uid, err := ini.UID(d.User)
	if err == nil {
		d.UID = uid
		d.GID, err = ini.GIDOf(uid)
	}
	if err == nil {
		return
	}
	p := problemOf(err).at(pos, s.name, "user")
	if s.flags.Values["user"] != "" {
		p = problemOf(err)
	}
	s.loader.fail(p)
}

// normalizePath makes *path absolute. Like Supervisor, it resolves a relative path against the working
// directory.
func (s *section) normalizePath(key string, path *string) {
	abs, err := ini.Normalize(*path)
	if err != nil {
		v, _ := s.lookup(key)
		s.failWith(v.Pos, key, err)
		return
	}
	*path = abs
}

// tempDir returns the directory for temporary files, using the same search order as Python.
func tempDir() string {
	candidates := []string{os.Getenv("TMPDIR"), os.Getenv("TEMP"), os.Getenv("TMP"), "/tmp", "/var/tmp", "/usr/tmp"}
	for _, dir := range candidates {
		if info, err := os.Stat(dir); err == nil && info.IsDir() {
			return dir
		}
	}
	return "."
}
