package lock

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// fileName is the name of every lock file.
const fileName = "updates.lock"

// LegacyFiles are the lock files of Resin and balena: here, where applications share /tmp, they lock all of them.
var LegacyFiles = []string{"/tmp/balena/updates.lock", "/tmp/resin/resin-updates.lock"}

// Config says where the locks are.
type Config struct {
	Dir    string   // lock_dir, with a directory for each application; "" is DefaultDir
	Mode   Mode     // lock_mode
	Legacy []string // files that lock all applications while they exist, such as LegacyFiles; this package makes only their directories
}

// Mode says when a lock file is held.
type Mode int

// The values of lock_mode.
const (
	Exists Mode = iota // as long as the file exists
	Flock              // while a process holds a flock(2) on it, as the command flock does, which leaves the file behind
)

// App is an application and its processes. Each process may have a directory of its own, with its name, inside the directory of the application: a lock in
// there locks the application as well.
type App struct {
	Name      string
	Processes []string
}

// Held tells that an application is locked.
type Held struct {
	App  string
	Path string // of the file
	Own  bool   // the lock is this daemon's, or another daemon's
}

// Error says which file locks what.
func (e *Held) Error() string {
	if e.Own {
		return fmt.Sprintf("%s is being updated (%s)", e.App, e.Path)
	}
	return fmt.Sprintf("%s holds %s", e.App, e.Path)
}

// Locks are the update locks of a node.
type Locks struct {
	cfg       Config
	self      owner
	contained bool // it has the pids of a container

	mu    sync.Mutex          // so that the daemon does not come across itself, and of:
	mine  map[string]bool     // paths of the locks that are taken here
	tried map[string]*os.File // by path, see refused
	pins  []*os.File          // see Pin
}

// DefaultDir returns where the locks are without lock_dir: below /run for root, below the directory of temporary files for others.
func DefaultDir() string {
	if uid := os.Geteuid(); uid != 0 {
		return filepath.Join(os.TempDir(), fmt.Sprintf("supvisors-%d", uid), "locks")
	}
	return "/run/supvisors/locks"
}

// Open makes the directory of the locks. The error tells why it cannot be used: its owner, and the owner of its parent, must be root or the user of the
// daemon.
func Open(cfg Config) (*Locks, error) {
	if cfg.Dir == "" {
		cfg.Dir = DefaultDir()
	}
	boot, err := bootID()
	if err != nil {
		return nil, err
	}
	if err := safepath.MkdirAll(cfg.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("make lock directory: %w; [device] lock_dir= names another one", err)
	}
	for _, dir := range []string{filepath.Dir(cfg.Dir), cfg.Dir} {
		var st unix.Stat_t
		if err := unix.Lstat(dir, &st); err != nil {
			return nil, fmt.Errorf("lock directory %s: %w", dir, err)
		}
		if st.Uid != 0 && int(st.Uid) != os.Geteuid() {
			return nil, fmt.Errorf("lock directory %s belongs to user %d", dir, st.Uid)
		}
	}
	return &Locks{
		cfg:       cfg,
		self:      owner{pid: os.Getpid(), boot: boot},
		contained: !leftover.HostPIDs(),
		mine:      map[string]bool{},
		tried:     map[string]*os.File{},
	}, nil
}

// Path returns the lock file of an application, the one that its processes are told of.
func (l *Locks) Path(app string) string { return filepath.Join(l.cfg.Dir, app, fileName) }

// Dir returns the directory of the locks.
func (l *Locks) Dir() string { return l.cfg.Dir }

// Prepare makes the directory of an application, where every user may make a lock, and removes what a dead daemon left there.
func (l *Locks) Prepare(app App) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := checkName(app.Name); err != nil {
		return err
	}
	base, err := openDirByPath(l.cfg.Dir)
	if err != nil {
		return fmt.Errorf("lock directory %s: %w", l.cfg.Dir, err)
	}
	defer unix.Close(base)
	if err := makeOpen(base, app.Name); err != nil {
		return fmt.Errorf("lock directory of %s: %w", app.Name, err)
	}
	places, err := l.open(base, app)
	if err != nil {
		return err
	}
	defer places.close()
	for _, p := range places {
		if o, ours := p.owner(); ours && !l.mine[p.path] && o.gone(l.self) {
			if err := p.remove(); err != nil {
				return err
			}
		}
	}
	return nil
}

// PrepareLegacy makes the directories of the files that lock all applications: programs expect them.
func (l *Locks) PrepareLegacy() error {
	var failed []error
	for _, path := range l.cfg.Legacy {
		if err := safepath.At(filepath.Dir(path), makeOpen); err != nil {
			failed = append(failed, fmt.Errorf("lock directory %s: %w", filepath.Dir(path), err))
		}
	}
	return errors.Join(failed...)
}

// Pin keeps the host's cleaner of /tmp from removing the lock directories, which are empty most of the time, until
// Close. Programs could not take a lock without them.
func (l *Locks) Pin() error {
	dirs := []string{l.cfg.Dir}
	for _, path := range l.cfg.Legacy {
		dirs = append(dirs, filepath.Dir(path))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var failed []error
	for _, dir := range dirs {
		pin, err := disk.Pin(dir)
		if err != nil {
			failed = append(failed, err)
			continue
		}
		l.pins = append(l.pins, pin)
	}
	return errors.Join(failed...)
}

// Close undoes Pin.
func (l *Locks) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, pin := range l.pins {
		pin.Close()
	}
	l.pins = nil
}

// makeOpen makes a directory where every user may make a file, and leaves one that is there as it is.
func makeOpen(base int, name string) error {
	if err := unix.Mkdirat(base, name, 0o1777); err != nil {
		if errors.Is(err, unix.EEXIST) {
			return nil
		}
		return err
	}
	// the umask may have kept some of the mode from it
	fd, err := unix.Openat(base, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return unix.Fchmod(fd, 0o1777)
}

// Held returns what locks an application, nil when nothing does. It takes nothing.
func (l *Locks) Held(app App) *Held {
	l.mu.Lock()
	defer l.mu.Unlock()
	legacy := l.legacy()
	defer legacy.close()
	for _, p := range legacy {
		if l.held(p, Exists) {
			return &Held{App: app.Name, Path: p.path}
		}
	}
	places, err := l.places(app)
	if err != nil {
		return &Held{App: app.Name, Path: l.Path(app.Name)} // what cannot be seen cannot be taken
	}
	defer places.close()
	for _, p := range places {
		if l.held(p, l.cfg.Mode) {
			own := l.mine[p.path]
			if l.cfg.Mode == Exists && !own {
				_, own = p.owner()
			}
			return &Held{App: app.Name, Path: p.path, Own: own}
		}
	}
	return nil
}

// legacy opens the directories of the files that lock all applications, where there are any.
func (l *Locks) legacy() (all places) {
	for _, path := range l.cfg.Legacy {
		if dir, err := openDirByPath(filepath.Dir(path)); err == nil {
			all = append(all, place{dir: dir, name: filepath.Base(path), path: path})
		}
	}
	return all
}

// places opens the directories where there may be locks of an application. An application without a directory has none.
func (l *Locks) places(app App) (places, error) {
	if err := checkName(app.Name); err != nil {
		return nil, err
	}
	base, err := openDirByPath(l.cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("lock directory %s: %w", l.cfg.Dir, err)
	}
	defer unix.Close(base)
	return l.open(base, app)
}

func (l *Locks) open(base int, app App) (places, error) {
	dir, err := openDir(base, app.Name)
	if errors.Is(err, unix.ENOENT) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("lock directory of %s: %w", app.Name, err)
	}
	all := places{{dir: dir, name: fileName, path: l.Path(app.Name)}}
	for _, name := range app.Processes {
		if checkName(name) != nil || name == fileName {
			continue
		}
		sub, err := openDir(dir, name)
		switch {
		case err == nil:
			all = append(all, place{dir: sub, name: fileName, path: filepath.Join(l.cfg.Dir, app.Name, name, fileName)})
		case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR), errors.Is(err, unix.ELOOP): // not a directory of a process
		default:
			all.close()
			return nil, fmt.Errorf("lock directory of %s: %w", name, err)
		}
	}
	return all, nil
}

// openDir opens a directory for the calls that are relative to it. A symbolic link is none.
func openDir(at int, name string) (int, error) {
	return unix.Openat(at, name, unix.O_PATH|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
}

// openDirByPath is openDir for a whole path.
func openDirByPath(path string) (fd int, err error) {
	err = safepath.At(filepath.Clean(path), func(dir int, name string) error {
		fd, err = openDir(dir, name)
		return err
	})
	return fd, err
}

// checkName refuses names that are no names of one directory.
func checkName(name string) error {
	if name == "" || name == "." || name == ".." || len(name) > 255 || strings.ContainsAny(name, "/\x00") {
		return fmt.Errorf("lock of %q: not a name of a directory", name)
	}
	return nil
}
