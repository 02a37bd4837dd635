package lock

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// fileName is the name of every lock file.
const fileName = "updates.lock"

// LegacyFiles are the lock file paths of Resin and balena. Applications share /tmp here, so these files lock
// all applications.
var LegacyFiles = []string{"/tmp/balena/updates.lock", "/tmp/resin/resin-updates.lock"}

// Config specifies where the lock files are and how they work.
type Config struct {
	// Dir is the option lock_dir, which gets a subdirectory for each application. If empty, DefaultDir is used.
	Dir string
	// Mode is the option lock_mode.
	Mode Mode
	// Legacy lists files that lock all applications while they exist, such as LegacyFiles. This package creates
	// only their directories.
	Legacy []string
}

// Mode specifies when a lock file counts as held.
type Mode int

// The values of lock_mode.
const (
	// Exists means that the lock is held while the file exists.
	Exists Mode = iota
	// Flock means that the lock is held while a process has a flock(2) on the file. This suits the flock
	// command, which leaves the file behind.
	Flock
)

// App names an application and its processes. Each process may have a subdirectory of its name in the
// application's lock directory. A lock file there also locks the application.
type App struct {
	Name      string
	Processes []string
}

// Held is the error for an application that is locked.
type Held struct {
	App string
	// Path is the path of the lock file.
	Path string
	// Own is true if this daemon or another daemon holds the lock, rather than the application.
	Own bool
}

// Error names the application and its lock file.
func (e *Held) Error() string {
	if e.Own {
		return fmt.Sprintf("%s is being updated (%s)", e.App, e.Path)
	}
	return fmt.Sprintf("%s holds %s", e.App, e.Path)
}

// Locks manages the update locks of a node.
type Locks struct {
	cfg  Config
	self owner
	// inContainer is true if the daemon runs in the PID namespace of a container.
	inContainer bool

	// mu guards the fields below, and keeps the daemon's own lock operations from interfering with each other.
	mu sync.Mutex
	// ownPaths has the paths of the locks that this daemon holds.
	ownPaths map[string]bool
	// probeFiles has the files that isFlockBusy keeps open, by path.
	probeFiles map[string]*os.File
	// pins are the handles that Pin holds until Close.
	pins []*os.File
}

// DefaultDir returns the default of lock_dir: below /run for root, and below the temporary directory for other
// users.
func DefaultDir() string {
	if uid := os.Geteuid(); uid != 0 {
		return filepath.Join(os.TempDir(), fmt.Sprintf("supvisors-%d", uid), "locks")
	}
	return "/run/supvisors/locks"
}

// Open creates the lock directory. It fails unless the directory and its parent belong to root or to the
// daemon's user.
func Open(cfg Config) (*Locks, error) {
	if cfg.Dir == "" {
		cfg.Dir = DefaultDir()
	}
	boot, err := bootID()
	if err != nil {
		return nil, err
	}
	if err := safepath.MkdirAll(cfg.Dir, 0o755); err != nil {
		return nil, fmt.Errorf("create lock directory: %w; choose another directory with [device] lock_dir=", err)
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
		cfg:         cfg,
		self:        owner{pid: os.Getpid(), boot: boot},
		inContainer: !leftover.HostPIDs(),
		ownPaths:    map[string]bool{},
		probeFiles:  map[string]*os.File{},
	}, nil
}

// Path returns the path of an application's lock file, which its processes get in their environment.
func (l *Locks) Path(app string) string { return filepath.Join(l.cfg.Dir, app, fileName) }

// Dir returns the directory of the locks.
func (l *Locks) Dir() string { return l.cfg.Dir }

// Prepare creates the world-writable lock directory of an application, and removes the lock files of dead
// daemons.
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
	if err := mkdirShared(base, app.Name); err != nil {
		return fmt.Errorf("lock directory of %s: %w", app.Name, err)
	}
	places, err := l.open(base, app)
	if err != nil {
		return err
	}
	defer places.close()
	for _, p := range places {
		if o, ours := p.owner(); ours && !l.ownPaths[p.path] && o.isDead(l.self) {
			if err := p.remove(); err != nil {
				return err
			}
		}
	}
	return nil
}

// PrepareLegacy creates the directories of the legacy lock files, because programs expect them to exist.
func (l *Locks) PrepareLegacy() error {
	var failed []error
	for _, path := range l.cfg.Legacy {
		if err := safepath.At(filepath.Dir(path), mkdirShared); err != nil {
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

// mkdirShared creates a world-writable, sticky directory. It leaves an existing directory unchanged.
func mkdirShared(base int, name string) error {
	if err := unix.Mkdirat(base, name, 0o1777); err != nil {
		if errors.Is(err, unix.EEXIST) {
			return nil
		}
		return err
	}
	// Set the mode again, because the umask may have cleared some bits.
	fd, err := unix.Openat(base, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return unix.Fchmod(fd, 0o1777)
}

// Held returns the lock that blocks an application, or nil if there is none. It does not acquire the lock.
func (l *Locks) Held(app App) *Held {
	l.mu.Lock()
	defer l.mu.Unlock()
	legacy := l.openLegacyLocations()
	defer legacy.close()
	for _, p := range legacy {
		if l.isHeld(p, Exists) {
			return &Held{App: app.Name, Path: p.path}
		}
	}
	places, err := l.openLocations(app)
	if err != nil {
		// A lock that cannot be examined cannot be acquired either.
		return &Held{App: app.Name, Path: l.Path(app.Name)}
	}
	defer places.close()
	for _, p := range places {
		if l.isHeld(p, l.cfg.Mode) {
			own := l.ownPaths[p.path]
			if l.cfg.Mode == Exists && !own {
				_, own = p.owner()
			}
			return &Held{App: app.Name, Path: p.path, Own: own}
		}
	}
	return nil
}

// openLegacyLocations opens the directories of the legacy lock files, skipping those that cannot be opened.
func (l *Locks) openLegacyLocations() (all locations) {
	for _, path := range l.cfg.Legacy {
		if dir, err := openDirByPath(filepath.Dir(path)); err == nil {
			all = append(all, location{dir: dir, name: filepath.Base(path), path: path})
		}
	}
	return all
}

// openLocations opens the directories that may contain locks of an application. It returns none if the
// application has no lock directory.
func (l *Locks) openLocations(app App) (locations, error) {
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

func (l *Locks) open(base int, app App) (locations, error) {
	dir, err := openDir(base, app.Name)
	if errors.Is(err, unix.ENOENT) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("lock directory of %s: %w", app.Name, err)
	}
	all := locations{{dir: dir, name: fileName, path: l.Path(app.Name)}}
	for _, name := range app.Processes {
		if checkName(name) != nil || name == fileName {
			continue
		}
		sub, err := openDir(dir, name)
		switch {
		case err == nil:
			all = append(all, location{
				dir:  sub,
				name: fileName,
				path: filepath.Join(l.cfg.Dir, app.Name, name, fileName),
			})
		// The process has no lock directory of its own.
		case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR), errors.Is(err, unix.ELOOP):
		default:
			all.close()
			return nil, fmt.Errorf("lock directory of %s: %w", name, err)
		}
	}
	return all, nil
}

// openDir opens a directory for use with the *at system calls. It does not follow a symbolic link.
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

// checkName returns an error unless name is valid as a single path element.
func checkName(name string) error {
	if name == "" || name == "." || name == ".." || len(name) > 255 || strings.ContainsAny(name, "/\x00") {
		return fmt.Errorf("lock of %q: not a valid directory name", name)
	}
	return nil
}
