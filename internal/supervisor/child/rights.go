package child

import (
	"crypto/rand"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// LendRights returns a copy of o that has the user, the groups, the capabilities and the sandbox of a program. The
// caller must call release when the command has ended.
func (s *Shared) LendRights(o Once, spec process.Spec) (_ Once, release func()) {
	// The name selects the private /tmp, so no other process may have it.
	spec.Name = "once-" + strings.ToLower(rand.Text()[:10])
	makePathsOptional(&spec.Protection)
	if spec.UID >= 0 {
		o.User = strconv.Itoa(spec.UID)
	}
	o.isProtected = spec.Protection.Protect
	o.sandbox = s.Sandbox.Begin(&spec, false)
	return o, o.sandbox.End
}

// makePathsOptional adapts a program's sandbox to a command that may run before anything has created its paths.
func makePathsOptional(p *process.Protection) {
	p.Writable = optionalPaths(p.Writable)
	p.Readable = optionalPaths(p.Readable)
}

func optionalPaths(paths []string) (optional []string) {
	for _, path := range paths {
		optional = append(optional, "-"+strings.TrimPrefix(path, "-"))
	}
	return optional
}
