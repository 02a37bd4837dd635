package doctor

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
)

// A RefusedPath is a configured path that the daemon will not use, because it leads through a link that another
// user controls.
type RefusedPath struct {
	Section, Option, Path string
	Err                   *safepath.RefusedError
}

// Links returns a problem for each configured path that the daemon refuses to use because of an unsafe link.
func Links(cfg *config.Config) (found []Problem) {
	for _, r := range RefusedPaths(cfg) {
		found = append(found, Problem{
			Severity: Error,
			Check:    Link,
			Problem:  r.Option + " of [" + r.Section + "] cannot be used: " + r.Err.Reason(),
			Hint:     r.Err.Hint(),
		})
	}
	return found
}

// RefusedPaths returns the configured paths that the daemon refuses to use because of an unsafe link. If a file
// system hangs, it returns the paths found so far.
func RefusedPaths(cfg *config.Config) (found []RefusedPath) {
	paths := pathsOf(cfg)
	results := make(chan *safepath.RefusedError, len(paths))
	go func() {
		for _, p := range paths {
			results <- safepath.Check(p.path, p.access)
		}
	}()
	for _, p := range paths {
		select {
		case err := <-results:
			if err != nil {
				found = append(found, RefusedPath{Section: p.section, Option: p.option, Path: p.path, Err: err})
			}
		case <-time.After(diskTimeout):
			return found
		}
	}
	return found
}

// A usedPath is a path from a configuration option, together with the kind of access that the daemon needs.
type usedPath struct {
	section, option, path string
	access                safepath.Access
}

// pathList collects paths without duplicates.
type pathList struct {
	paths []usedPath
	seen  map[usedPath]bool
}

func (l *pathList) add(section, option, path string, access safepath.Access) {
	p := usedPath{section: section, option: option, path: path, access: access}
	if path != "" && !l.seen[p] {
		l.seen[p] = true
		l.paths = append(l.paths, p)
	}
}

// addDir adds a directory in which the daemon creates files.
func (l *pathList) addDir(section, option, dir string) {
	if dir != "" {
		l.add(section, option, strings.TrimSuffix(dir, "/")+"/.", safepath.Write)
	}
}

func (l *pathList) addSocket(section, option string, socket *process.Socket) {
	if socket != nil && socket.Network == "unix" {
		l.add(section, option, socket.Address, safepath.Write)
	}
}

func (l *pathList) addProgram(section string, spec *process.Spec) {
	for _, path := range spec.Stdout.Files() {
		l.add(section, "stdout_logfile", path, safepath.Write)
	}
	if !spec.RedirectStderr {
		for _, path := range spec.Stderr.Files() {
			l.add(section, "stderr_logfile", path, safepath.Write)
		}
	}
	for _, file := range spec.EnvFiles {
		l.add(section, "env_files", file.Path, safepath.Read)
	}
	for _, secret := range spec.Secrets {
		l.add(section, "secret_env", secret.Path, safepath.Read)
	}
	for i := range spec.Sockets {
		l.addSocket(section, "sockets", &spec.Sockets[i])
	}
	// A daemon that is not root keeps the state and runtime directories in its own private directory.
	if os.Geteuid() != 0 {
		return
	}
	for _, name := range spec.Protection.State {
		l.addDir(section, "state_directory", filepath.Join("/var/lib", name))
	}
	for _, name := range spec.Protection.Runtime {
		l.addDir(section, "runtime_directory", filepath.Join("/run", name))
	}
}

func pathsOf(cfg *config.Config) []usedPath {
	l := &pathList{seen: map[usedPath]bool{}}
	l.add("supervisord", "logfile", cfg.Supervisord.Logfile, safepath.Write)
	l.add("supervisord", "pidfile", cfg.Supervisord.Pidfile, safepath.Write)
	l.addDir("supervisord", "childlogdir", cfg.Supervisord.ChildLogDir)
	for _, server := range cfg.Unix {
		l.add("unix_http_server", "file", server.File, safepath.Write)
	}
	for _, group := range cfg.Groups {
		kind := "program:"
		switch group.Kind {
		case config.EventListener:
			kind = "eventlistener:"
		case config.FastCGI:
			kind = "fcgi-program:"
		}
		l.addSocket(kind+group.Name, "socket", group.Socket)
		for _, spec := range group.Specs {
			l.addProgram(kind+spec.Program, spec)
		}
	}
	for _, t := range cfg.Templates {
		l.add("template:"+t.Name, "source", t.Source, safepath.Read)
		l.add("template:"+t.Name, "target", t.Target, safepath.Read|safepath.Write)
	}
	for _, release := range cfg.Releases {
		l.addDir("release:"+release.Name, "path", release.Path)
	}
	return l.paths
}
