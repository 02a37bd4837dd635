package child

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// resolveInApp resolves a relative executable, and the relative entries of its search path, in the working directory
// of an app's process. Other processes resolve them in the daemon's directory, as in Supervisor. It may modify path.
func resolveInApp(spec *process.Spec, program string, path []string) (string, []string) {
	if !spec.IsInApp() {
		return program, path
	}
	if strings.Contains(program, "/") && !filepath.IsAbs(program) {
		program = filepath.Join(spec.Directory, program)
	}
	for i, dir := range path {
		if !filepath.IsAbs(dir) {
			path[i] = filepath.Join(spec.Directory, dir)
		}
	}
	return program, path
}

// openForApp opens a file for reading, without blocking. If app is not zero, its user must be able to read the file.
func openForApp(app process.App, path string) (*os.File, error) {
	if app.Name == "" {
		return safepath.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	}
	return safepath.OpenAs(app.UID, path)
}

// limitLogToGroup makes a new log in the path of an app readable only by the app's group, unless access has another
// mode or group.
func limitLogToGroup(app process.App, access *logfile.Access) {
	if _, err := os.Lstat(filepath.Join(app.Path(), process.SafeModesFile)); err != nil {
		return
	}
	access.Mode = cmp.Or(access.Mode, 0o640)
	if access.GID < 0 && app.UID >= 0 {
		if gid, err := ini.GIDOf(app.UID); err == nil {
			access.GID = gid
		}
	}
}

// WithholdFromApps adds to the daemon's variables that no version of any app inherits. A variable stays
// withheld, because a credential can remain valid after its option was removed.
func (s *System) WithholdFromApps(names []string) {
	for _, name := range names {
		s.withheld.Store(name, true)
	}
}

// unitFolderVariables are the variables in which systemd names the folders of the daemon's unit. Libraries use these
// folders if they find the variables, but the user of an app has no access to them.
var unitFolderVariables = []string{
	"STATE_DIRECTORY", "LOGS_DIRECTORY", "RUNTIME_DIRECTORY", "CACHE_DIRECTORY", "CONFIGURATION_DIRECTORY",
	"CREDENTIALS_DIRECTORY",
}

// inheritedBy returns the part of the daemon's environment that a command gets. app is zero outside an app.
func (s *System) inheritedBy(app process.App, environ []string) []string {
	if app.Name == "" {
		return environ
	}
	return slices.DeleteFunc(slices.Clone(environ), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		_, isWithheld := s.withheld.Load(name)
		return isWithheld || slices.Contains(app.Withheld, name) || slices.Contains(unitFolderVariables, name)
	})
}

// InApp returns a copy of o that runs in the folder of an app, as its user and with its variables. It returns o if
// app is zero.
func (o Once) InApp(ctx context.Context, app process.App, env []process.EnvVar, files []process.EnvFile) (Once, error) {
	if app.Name == "" {
		return o, nil
	}
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	spec := &process.Spec{App: app, Lifecycle: process.Lifecycle{EnvFiles: files}}
	ignore := func(string) {} // The starts of the app's programs log the same warnings.
	variables, _, err := readEnvFiles(ctx, spec, ignore, ignore)
	if err != nil {
		return o, err
	}
	for _, v := range env {
		variables = append(variables, v.Name+"="+v.Value.Reveal())
	}
	variables = append(variables, process.ReleaseVariable+"="+strconv.Itoa(app.Version))
	o.Env = append(variables, o.Env...)
	o.app = app
	o.Dir = app.Folder
	if app.UID >= 0 {
		o.User = strconv.Itoa(app.UID)
	}
	return o, nil
}
