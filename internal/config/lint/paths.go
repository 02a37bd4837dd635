package lint

import (
	"context"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// isQuoted reports whether a value is enclosed in quotes. In a path, the quotes would be literal characters.
func isQuoted(s string) bool {
	return len(s) > 1 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}

// checkDirectory checks the working directory of the program.
func checkDirectory(p *program) {
	dir, ok := p.option("directory")
	if !ok || dir.Text == "" {
		return
	}
	path, sign := splitAttachedComment(dir.Text)
	switch part := p.findInaccessible(dir.Text); {
	case p.isDir(dir.Text) && part != "":
		p.warn("directory", "user %s may not enter it, because of the permissions of %s: change them, or the user",
			p.user.name, part)
	case p.isDir(dir.Text):
	case isQuoted(dir.Text):
		p.warn("directory", "the quotes are read as part of the path: leave them out")
	case strings.HasPrefix(dir.Text, "~"):
		p.warn("directory", "~ is not expanded here: write %s", suggestFullPath(dir.Text))
	case findVariable(dir.Text) != "":
		p.warn("directory", "$%s is not expanded here: write %%(ENV_%s)s", findVariable(dir.Text),
			findVariable(dir.Text))
	case sign != "":
		p.warn("directory", "%s is read as part of the path, because a comment begins only after a space: write %s %s",
			dir.Text[len(path):], path, sign)
	case p.isMissing(dir.Text) && p.is("autostart", false):
		p.note("directory", "%s is not on this machine: create it before the program starts", dir.Text)
	case p.isMissing(dir.Text):
		p.warn("directory",
			"%s is not on this machine, and the program cannot run without it: create it, or correct the path",
			dir.Text)
	case p.isFile(dir.Text):
		p.warn("directory", "%s is a file, and the program cannot run in it: write the directory", dir.Text)
	}
}

// suggestFullPath returns path with "~" expanded, or the words "the path in full" if it cannot be expanded.
func suggestFullPath(path string) string {
	if expanded := ini.ExpandUser(path); expanded != path {
		return expanded
	}
	return "the path in full"
}

// splitAttachedComment detects a comment that became part of a path because no space precedes its ";" or "#".
// Since file names may contain "#", the text after "#" must contain a space to count as a comment.
func splitAttachedComment(text string) (path, sign string) {
	i := strings.IndexAny(text, ";#")
	if i < 1 || text[i] == '#' && !strings.Contains(text[i:], " ") {
		return text, ""
	}
	return strings.TrimSpace(text[:i]), text[i : i+1]
}

// checkLogs checks the paths of the program's log files.
func checkLogs(p *program) {
	for _, key := range []string{"stdout_logfile", "stderr_logfile"} {
		if key == "stdout_logfile" || !p.is("redirect_stderr", true) {
			v, _ := p.option(key)
			for _, target := range process.SplitLogTargets(v.Text) {
				p.checkLogPath(key, target)
			}
		}
	}
}

// checkFileOption checks the path in an option such as logfile or pidfile.
func (s *section) checkFileOption(key string) {
	v, _ := s.option(key)
	s.checkLogPath(key, v.Text)
}

// checkLogPath checks the path of a log file. The loader, not this check, reports a missing directory.
func (s *section) checkLogPath(key, written string) {
	switch strings.ToLower(written) {
	case "", "none", "off", "auto", "syslog":
		return
	}
	path := ini.ExpandUser(written)
	switch text, sign := splitAttachedComment(written); {
	case s.isDir(path):
		s.warn(key, "%s is a directory: write the name of a file in it", written)
	case !s.isDir(filepath.Dir(path)) || s.isFile(path):
	case sign != "":
		s.warn(key, "%s is read as part of the name, because a comment begins only after a space: write %s %s",
			written[len(text):], text, sign)
	case isQuoted(written):
		s.warn(key, "the quotes are read as part of the name: leave them out")
	}
}

// checkSockets checks the paths of the daemon's log file, pid file and Unix sockets.
func checkSockets(_ context.Context, s *source) {
	daemon := s.section("supervisord")
	daemon.checkFileOption("logfile")
	daemon.checkFileOption("pidfile")
	for _, e := range s.servers() {
		if e.path == "" {
			continue
		}
		v, _ := e.option("file")
		info, err := s.stat(e.path)
		switch dir := filepath.Dir(e.path); {
		case isQuoted(v.Text):
			e.fail("file", "the quotes are read as part of the path: leave them out")
		case s.isMissing(dir):
			e.fail("file",
				"%s is not on this machine, and the daemon does not start without it: create it, or correct the path",
				dir)
		case err == nil && info.Mode()&fs.ModeSocket == 0:
			e.fail("file", "%s exists and is not a socket, so the daemon does not start: remove it, or correct the path",
				e.path)
		}
	}
}
