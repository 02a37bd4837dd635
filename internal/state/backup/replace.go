package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/state/disk"
)

// keptMark is in the names of what was there before a restore.
const keptMark = "before-restore-"

// stampFormat is the layout of the time that follows keptMark.
const stampFormat = "20060102T150405Z"

// A ReplacedState is a folder in which a restore has kept the state that it replaced.
type ReplacedState struct {
	Path string
	Time time.Time // of the restore
}

// Replaced returns the earlier states of dir that restores have kept.
func Replaced(dir string) (states []ReplacedState) {
	for _, prefix := range []string{dir + "." + keptMark, filepath.Join(dir, keptMark)} {
		entries, _ := os.ReadDir(filepath.Dir(prefix)) // A folder that cannot be read has nothing to report.
		for _, entry := range entries {
			stamp, found := strings.CutPrefix(entry.Name(), filepath.Base(prefix))
			if at, err := time.Parse(stampFormat, stamp); found && err == nil {
				states = append(states, ReplacedState{Path: prefix + stamp, Time: at})
			}
		}
	}
	return states
}

// Target says where and how a backup is restored.
type Target struct {
	Dir     string            // the state folder
	UID     int               // the user of the daemon
	Outside map[string]string // by name, the paths of state files that lie elsewhere
	// Amend, if set, may change the extracted state in the folder staged before it replaces Dir.
	Amend func(staged string) error
}

// Restore replaces a state folder by the state in an archive. The former state is moved to the folder kept, which is ""
// if there was none. After an error all is as it was.
func Restore(from io.Reader, to Target) (m Manifest, kept string, err error) {
	dir, uid := to.Dir, to.UID
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return m, "", err
	}
	if err := os.Mkdir(dir, 0o700); err == nil {
		defer func() {
			if err != nil {
				os.Remove(dir) // an empty one may belong to another user than the daemon
			}
		}()
	} else if !errors.Is(err, fs.ErrExist) {
		return m, "", err
	}
	release, err := lock(dir)
	if err != nil {
		return m, "", fmt.Errorf("%s: %w", dir, err)
	}
	defer release()
	fresh, err := os.MkdirTemp(dir, asideMark)
	if err != nil {
		return m, "", err
	}
	defer os.RemoveAll(fresh)
	var put func() error
	m, err = extract(from, fresh)
	if err == nil && to.Amend != nil {
		err = to.Amend(fresh)
	}
	if err == nil {
		put, err = stage(fresh, uid, to.Outside)
	}
	if err == nil {
		err = settle(fresh, uid)
	}
	if err == nil {
		kept, err = exchange(dir, fresh)
	}
	if err != nil {
		return m, "", err
	}
	return m, kept, put()
}

// stage writes the files that lie elsewhere beside those that are there. put has them take their places.
func stage(fresh string, uid int, outside map[string]string) (put func() error, err error) {
	var paths []string
	for name, path := range outside {
		data, err := os.ReadFile(filepath.Join(fresh, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path+".tmp", data, 0o600))
		}
		if err == nil && os.Geteuid() == 0 {
			err = os.Lchown(path+".tmp", uid, -1)
		}
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return func() (err error) {
		for _, path := range paths {
			err = errors.Join(err, os.Rename(path+".tmp", path))
		}
		return err
	}, nil
}

// errRuns refuses a restore below a daemon.
var errRuns = errors.New("a daemon uses it: stop that first, with supervisorctl shutdown")

// lock keeps a daemon from using the folder, as the daemon itself does with others.
func lock(dir string) (release func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if syscall.Flock(int(d.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == syscall.EWOULDBLOCK { // not every file system has locks
		d.Close()
		return nil, errRuns
	}
	return func() { d.Close() }, nil
}

// settle gives all that was extracted to the user of the daemon, and brings it to the disk.
func settle(dir string, uid int) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && os.Geteuid() == 0 {
			err = os.Lchown(path, uid, -1)
		}
		if err != nil || !entry.IsDir() {
			return err
		}
		return disk.SyncDir(path)
	})
}

// exchange puts a folder in the place of the one that it lies in. That is one step, unless the place is a volume of its own.
func exchange(dir, fresh string) (kept string, err error) {
	stamp := time.Now().UTC().Format(stampFormat)
	kept = dir + "." + keptMark + stamp
	if err = os.Rename(fresh, kept); err != nil {
		return within(dir, fresh, stamp)
	}
	if err = unix.Renameat2(unix.AT_FDCWD, kept, unix.AT_FDCWD, dir, unix.RENAME_EXCHANGE); err != nil {
		if back := os.Rename(kept, fresh); back != nil {
			return "", errors.Join(err, back)
		}
		return within(dir, fresh, stamp)
	}
	_ = os.Remove(kept) // it works if nothing was there
	if _, gone := os.Lstat(kept); gone != nil {
		kept = ""
	}
	return kept, disk.SyncDir(filepath.Dir(dir))
}

// within moves what is in a folder into one below it, and what is new out of there. After an error all moves are taken back.
func within(dir, fresh, stamp string) (kept string, err error) {
	kept = filepath.Join(dir, keptMark+stamp)
	if err := os.Mkdir(kept, 0o700); err != nil {
		return "", err
	}
	var moved [][2]string
	move := func(from, to string, skip func(string) bool) error {
		entries, err := os.ReadDir(from)
		for _, e := range entries {
			if err != nil || skip(e.Name()) {
				continue
			}
			pair := [2]string{filepath.Join(from, e.Name()), filepath.Join(to, e.Name())}
			if err = os.Rename(pair[0], pair[1]); err == nil {
				moved = append(moved, pair)
			}
		}
		return err
	}
	err = move(dir, kept, func(name string) bool {
		return strings.HasPrefix(name, keptMark) || strings.HasPrefix(name, asideMark) || name == "lost+found"
	})
	if err == nil {
		err = move(fresh, dir, func(string) bool { return false })
	}
	if err != nil {
		for i := range moved {
			pair := moved[len(moved)-1-i]
			err = errors.Join(err, os.Rename(pair[1], pair[0]))
		}
	}
	if os.Remove(kept) == nil {
		kept = ""
	}
	if err != nil {
		return "", fmt.Errorf("put the state in its place: %w", err)
	}
	return kept, disk.SyncDir(dir)
}
