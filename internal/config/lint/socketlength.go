package lint

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/hostport"
)

// This file checks that the paths of Unix sockets are short enough to bind. The configuration loader does that only for
// the option "sockets". It accepts a long path in other options, because the client and the unaffected programs must
// still work with such a configuration.

// maxPID is the largest pid that Linux can be configured to assign.
const maxPID = 1<<22 - 1

// checkServerSocketLengths checks that the daemon can bind its own Unix sockets.
func checkServerSocketLengths(_ context.Context, s *source) {
	for _, e := range s.servers() {
		if e.path != "" {
			e.checkServerSocketLength("file", e.path)
		}
	}
	for _, name := range s.doc.Sections() {
		if kind, _, _ := strings.Cut(name, ":"); kind != "rest" {
			continue
		}
		rest := s.section(name)
		port, _ := rest.option("port")
		if path := ini.ExpandUser(port.Text); filepath.IsAbs(path) {
			rest.checkServerSocketLength("port", path)
		}
	}
}

// checkServerSocketLength also covers the temporary name of the socket, whose length depends on the daemon's pid.
func (s *section) checkServerSocketLength(key, path string) {
	fits := func(pid int) bool { return len(hostport.TemporaryUnixPath(path, pid)) <= hostport.MaxUnixPath }
	const reason = "the daemon first binds the socket as .PID.sock in the same folder, and %s: use a shorter folder"
	switch {
	case len(path) > hostport.MaxUnixPath:
		s.failLongSocket(key, path)
	case !fits(1):
		s.fail(key, reason, "that path is too long for a Unix socket")
	case !fits(maxPID):
		s.warn(key, reason, "with a large pid that path is too long for a Unix socket")
	}
}

// checkFastCGISocketLength checks that the daemon can bind the Unix socket of a FastCGI program.
func checkFastCGISocketLength(p *program) {
	v, _ := p.option("socket")
	path, isUnix := strings.CutPrefix(v.Text, "unix://")
	path = filepath.Clean(path)
	if config.SectionKind(p.name) == "fcgi-program" && isUnix && len(path) > hostport.MaxUnixPath {
		p.failLongSocket("socket", path)
	}
}

func (s *section) failLongSocket(key, path string) {
	s.fail(key, "the path %s has %d bytes, but the limit for a Unix socket is %d: use a shorter path",
		path, len(path), hostport.MaxUnixPath)
}
