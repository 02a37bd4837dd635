package lint

import (
	"context"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// isQuoted reports whether a value begins and ends with a quote, which is a character like any other in a path.
func isQuoted(s string) bool {
	return len(s) > 1 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}

// checkDirectory looks at the directory in which the program runs.
func checkDirectory(p *program) {
	dir, ok := p.option("directory")
	if !ok || dir.Text == "" {
		return
	}
	path, sign := comment(dir.Text)
	switch part := p.barred(dir.Text); {
	case p.isDir(dir.Text) && part != "":
		p.warn("directory", "user %s may not enter it, because of the permissions of %s: change them, or the user",
			p.user.name, part)
	case p.isDir(dir.Text):
	case isQuoted(dir.Text):
		p.warn("directory", "the quotes are taken for a part of the path: leave them out")
	case strings.HasPrefix(dir.Text, "~"):
		p.warn("directory", "~ is not expanded here: write %s", full(dir.Text))
	case variable(dir.Text) != "":
		p.warn("directory", "$%s is not expanded here: write %%(ENV_%s)s", variable(dir.Text), variable(dir.Text))
	case sign != "":
		p.warn("directory", "%s is taken for a part of the path, as a comment begins after a blank: write %s %s",
			dir.Text[len(path):], path, sign)
	case p.lacks(dir.Text) && p.is("autostart", false):
		p.note("directory", "%s is not on this machine: create it before the program starts", dir.Text)
	case p.lacks(dir.Text):
		p.warn("directory",
			"%s is not on this machine, and the program cannot run without it: create it, or correct the path",
			dir.Text)
	case p.isFile(dir.Text):
		p.warn("directory", "%s is a file, and the program cannot run in it: write the directory", dir.Text)
	}
}

// full returns a path with the home directory in place of ~, or a hint at it.
func full(path string) string {
	if expanded := ini.ExpandUser(path); expanded != path {
		return expanded
	}
	return "the path in full"
}

// comment splits a path from a comment that has become part of it, because there is no blank before the sign. Names with these signs in
// them exist, so the text after # must have a blank.
func comment(text string) (path, sign string) {
	i := strings.IndexAny(text, ";#")
	if i < 1 || text[i] == '#' && !strings.Contains(text[i:], " ") {
		return text, ""
	}
	return strings.TrimSpace(text[:i]), text[i : i+1]
}

// checkLogs looks at the log files of the program.
func checkLogs(p *program) {
	for _, key := range []string{"stdout_logfile", "stderr_logfile"} {
		if key == "stdout_logfile" || !p.is("redirect_stderr", true) {
			v, _ := p.option(key)
			for _, target := range process.SplitLogTargets(v.Text) {
				p.logPath(key, target)
			}
		}
	}
}

// logFile judges the path of a log file.
func (s *section) logFile(key string) {
	v, _ := s.option(key)
	s.logPath(key, v.Text)
}

// logPath judges a path whose directory is there; the configuration itself tells when it is not.
func (s *section) logPath(key, written string) {
	switch strings.ToLower(written) {
	case "", "none", "off", "auto", "syslog":
		return
	}
	path := ini.ExpandUser(written)
	switch text, sign := comment(written); {
	case s.isDir(path):
		s.warn(key, "%s is a directory: write the name of a file in it", written)
	case !s.isDir(filepath.Dir(path)) || s.isFile(path):
	case sign != "":
		s.warn(key, "%s is taken for a part of the name, as a comment begins after a blank: write %s %s",
			written[len(text):], text, sign)
	case isQuoted(written):
		s.warn(key, "the quotes are taken for a part of the name: leave them out")
	}
}

// checkSockets looks at the files of the daemon itself.
func checkSockets(_ context.Context, s *source) {
	daemon := s.section("supervisord")
	daemon.logFile("logfile")
	daemon.logFile("pidfile")
	for _, e := range s.servers() {
		if e.path == "" {
			continue
		}
		v, _ := e.option("file")
		info, err := s.stat(e.path)
		switch dir := filepath.Dir(e.path); {
		case isQuoted(v.Text):
			e.fail("file", "the quotes are taken for a part of the path: leave them out")
		case s.lacks(dir):
			e.fail("file",
				"%s is not on this machine, and the daemon does not start without it: create it, or correct the path",
				dir)
		case err == nil && info.Mode()&fs.ModeSocket == 0:
			e.fail("file", "%s is there and no socket, so the daemon does not start: remove it, or correct the path",
				e.path)
		}
	}
}
