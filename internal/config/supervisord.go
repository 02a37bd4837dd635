package config

import (
	"cmp"
	"fmt"
	"os"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/secret"
)

// options returns the options of the section in the order in which Supervisor reads them.
func (d *Supervisord) options(s *section) []option {
	return []option{
		row("minfds", "1024", "the daemon raises its limit of open files to this number", &d.MinFDs, ini.Int),
		row("minprocs", "200", "the daemon raises its limit of processes to this number", &d.MinProcs, ini.Int),
		row("directory", "/tmp", "e.g. the working directory of a daemon that has left the foreground", &d.Directory,
			ini.ExistingDirectory),
		row("user", "nobody", "e.g. the user that the daemon becomes if root starts it", &d.User, plain),
		row("umask", "022", "the umask of the daemon and its programs", &d.Umask, ini.Octal),
		row("logfile", "/tmp/supervisord.log",
			"e.g. the log of the daemon; by default supervisord.log in the current directory", &d.Logfile,
			ini.ExistingDirPath),
		row("logfile_maxbytes", "50MB", "the size at which the log is rotated; 0 never rotates it", &d.LogMaxBytes,
			ini.ByteSize),
		row("logfile_backups", "10", "how many rotated logs are kept", &d.LogBackups, ini.Int),
		row("loglevel", "info", "critical, error, warn, info, debug, trace or blather", &d.LogLevel, ini.Level),
		row("pidfile", "/tmp/supervisord.pid",
			"e.g. the file with the process id; by default supervisord.pid in the current directory", &d.Pidfile,
			ini.ExistingDirPath),
		row("identifier", defaultIdentifier, "the name of this daemon, in file names and for event listeners",
			&d.Identifier, plain),
		row("nodaemon", "false", "stay in the foreground and print the log", &d.NoDaemon, ini.Bool),
		row("silent", "false", "print no log in the foreground", &d.Silent, ini.Bool),
		row("childlogdir", "/tmp", "e.g. the directory for automatic logs; by default the one for temporary files",
			&d.ChildLogDir, ini.ExistingDirectory),
		row("nocleanup", "false", "keep the automatic logs of the last run", &d.NoCleanup, ini.Bool),
		row("strip_ansi", "false", "remove ANSI escape sequences, such as colours, from the logs of programs",
			&d.StripANSI, ini.Bool),
		apart("environment", `A="1",B="2"`, "e.g. variables for all programs", &d.Environment),
		{name: "profile_options", apart: true}, // a profile of the Python interpreter: nothing to do
		row("print_output", "false",
			"in the foreground, print the output of programs with their names instead of writing automatic logs",
			&d.PrintOutput, ini.Bool),
		row("state_dir", "/var/lib/supvisors",
			"e.g. the directory for the state of the node; without it, the one of the pidfile", &d.StateDir, s.ownFile),
		row("restore_state", "false", "at the start, start what users had started, and leave what they had stopped",
			&d.RestoreState, ini.Bool),
		row("leftovers", "stop",
			"what to do with programs that still run after the daemon was killed: stop, keep or ignore", &d.Leftovers,
			ParseLeftovers),
		row("history", "true", "record what happens, and which user did it", &d.History, ini.Bool),
		row("history_maxbytes", "10MB", "the largest size of the history", &d.HistoryBytes,
			atLeast(64<<10, ini.ByteSize)),
		row("history_days", "30", "days for which the history is kept", &d.HistoryDays, parseCount),
		row("audit", "false", "also record each call that changes something in a file that reveals later edits",
			&d.Audit, ini.Bool),
		row("audit_maxbytes", "50MB", "the size at which the audit trail is rotated", &d.AuditBytes, ini.ByteSize),
		row("audit_backups", "10", "how many rotated audit files are kept", &d.AuditBackups, parseCount),
		row("edit_programs", "false",
			"let admins edit programs in the dashboard, and so run any command as the user of the daemon",
			&d.EditPrograms, ini.Bool),
		row("fleet", "false",
			"take the sets of supervisorctl apply, with which an admin of any node can run any command here", &d.Fleet,
			ini.Bool),
	}
}

// supervisord reads the [supervisord] section. Its environment becomes expansions of all sections that are read later.
func (l *loader) supervisord() Supervisord {
	s := l.section("supervisord")
	d := Supervisord{UID: -1, GID: -1, ChildLogDir: tempDir()}
	s.read(d.options(s))
	if v, ok := s.environment(s.expandTwice); ok {
		d.Environment = v
		for _, e := range v {
			l.env["ENV_"+e.Name] = e.Value.Reveal()
		}
	}
	return d
}

// atLeast refuses what is less than a number of bytes.
func atLeast(least int64, parse func(string) (int64, error)) func(string) (int64, error) {
	return func(s string) (int64, error) {
		n, err := parse(s)
		if err == nil && n < least {
			err = fmt.Errorf("%s is less than %d KB", s, least>>10)
		}
		return n, err
	}
}

// expandTwice expands the environment of the daemon as Supervisor 4.3 does: a percent sign is written %%%%. What has no meaning the second time is left
// as it is, which is how later versions read it.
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

// environment reads the environment option with the expansions that hold.
func (s *section) environment(expand func(string) (string, error)) (vars []process.EnvVar, ok bool) {
	ok = true
	for _, v := range Environment(s.doc, s.name) {
		more, fine := s.variables(v, expand)
		vars = merge(vars, more)
		ok = ok && fine
	}
	return vars, ok
}

func (s *section) variables(v ini.Value, expand func(string) (string, error)) ([]process.EnvVar, bool) {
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
			Section:   s.in("environment", v.Pos),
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

// applyFlags lays the command line over the section, and resolves the user and the paths that result.
func (l *loader) applyFlags(d *Supervisord) {
	s := l.section("supervisord")
	for _, o := range d.options(s) {
		if value, given := l.flags.Values[o.name]; given {
			_ = o.set(value) // ParseFlags has tried it
		}
	}
	d.PrintOutput = d.PrintOutput && d.NoDaemon // a daemon in the background has no standard output
	d.Logfile = cmp.Or(d.Logfile, "supervisord.log")
	d.Pidfile = cmp.Or(d.Pidfile, "supervisord.pid")
	d.Identifier = cmp.Or(d.Identifier, defaultIdentifier)
	if user, ok := s.lookup("user"); ok || d.User != "" {
		s.resolveUser(d, user.Pos)
	}
	if d.Logfile != "syslog" {
		s.normalize("logfile", &d.Logfile)
	}
	s.normalize("pidfile", &d.Pidfile)
}

// resolveUser finds the ids of the user that the daemon shall become.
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

// normalize makes a path absolute, from the working directory as Supervisor does.
func (s *section) normalize(key string, path *string) {
	abs, err := ini.Normalize(*path)
	if err != nil {
		v, _ := s.lookup(key)
		s.failWith(v.Pos, key, err)
		return
	}
	*path = abs
}

// tempDir is where Python finds a place for temporary files.
func tempDir() string {
	candidates := []string{os.Getenv("TMPDIR"), os.Getenv("TEMP"), os.Getenv("TMP"), "/tmp", "/var/tmp", "/usr/tmp"}
	for _, dir := range candidates {
		if info, err := os.Stat(dir); err == nil && info.IsDir() {
			return dir
		}
	}
	return "."
}
