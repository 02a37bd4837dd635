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

	"github.com/supvisors/supvisors/internal/lib/disk"
	statefolder "github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// replacedMark is part of the name of each directory that holds the state from before a restore.
const replacedMark = "before-restore-"

// stampFormat is the layout of the time that follows replacedMark.
const stampFormat = "20060102T150405Z"

// A ReplacedState is a folder in which a restore has kept the state that it replaced.
type ReplacedState struct {
	Path string
	Time time.Time // Time is when the restore took place.
}

// Replaced returns the earlier states of dir that restores have kept.
func Replaced(dir string) (states []ReplacedState) {
	for _, prefix := range []string{dir + "." + replacedMark, filepath.Join(dir, replacedMark)} {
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
	Dir     string            // Dir is the state folder to replace.
	UID     int               // UID is the user ID of the daemon, which will own the files.
	Outside map[string]string // Outside maps the names of state files that are stored outside Dir to their paths.
	// Amend, if set, may change the extracted state in the folder staged before it replaces Dir.
	Amend func(staged string) error
}

// Restore replaces a state folder by the state in an archive. The former state is moved to the folder kept, which is ""
// if there was none. The data of programs stays. After an error, nothing has changed unless kept is set.
func Restore(from io.Reader, to Target) (m Manifest, kept string, err error) {
	dir, uid := to.Dir, to.UID
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return m, "", err
	}
	if mkdirErr := os.Mkdir(dir, 0o700); mkdirErr == nil {
		defer func() {
			if err != nil {
				// Remove the new empty directory, because its owner may not be the daemon's user.
				os.Remove(dir)
			}
		}()
	} else if !errors.Is(mkdirErr, fs.ErrExist) {
		return m, "", mkdirErr
	}
	release, err := lock(dir)
	if err != nil {
		return m, "", fmt.Errorf("%s: %w", dir, err)
	}
	defer release()
	staged, err := os.MkdirTemp(dir, tempPrefix)
	if err != nil {
		return m, "", err
	}
	defer os.RemoveAll(staged)
	var commitOutside func() error
	m, err = extract(from, staged)
	if err == nil && to.Amend != nil {
		err = to.Amend(staged)
	}
	if err == nil {
		commitOutside, err = stageOutside(staged, uid, to.Outside)
	}
	if err == nil {
		err = chownAndSync(staged, uid)
	}
	if err == nil {
		kept, err = exchange(dir, staged)
	}
	if err != nil {
		return m, "", err
	}
	return m, kept, errors.Join(commitOutside(), takeBackProgramData(kept, dir))
}

// takeBackProgramData moves each state_directory and the data of apps from the replaced state to the restored one,
// because no backup has them.
func takeBackProgramData(kept, dir string) error {
	if kept == "" {
		return nil
	}
	for _, name := range []string{sandbox.StateFolder, statefolder.AppDataFolder} {
		err := os.Rename(filepath.Join(kept, name), filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("the state is restored, but the data of programs must be moved by hand: %w", err)
		}
	}
	return disk.SyncDir(dir)
}

// stageOutside writes a temporary file next to each state file that is stored outside the state folder. The
// returned function renames them into place.
func stageOutside(staged string, uid int, outside map[string]string) (commitOutside func() error, err error) {
	var paths []string
	for name, path := range outside {
		data, err := os.ReadFile(filepath.Join(staged, name))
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

// errDaemonRunning means that the state folder cannot be restored because a daemon is using it.
var errDaemonRunning = errors.New("a daemon is using the state folder: stop it first with supervisorctl shutdown")

// lock takes the same flock on the state folder that a daemon takes, so that no daemon can use it during the
// restore.
func lock(dir string) (release func(), err error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	// Other errors are ignored, because not every file system supports locks.
	if syscall.Flock(int(d.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == syscall.EWOULDBLOCK {
		d.Close()
		return nil, errDaemonRunning
	}
	return func() { d.Close() }, nil
}

// chownAndSync syncs the extracted directories and, when running as root, makes uid the owner of all files.
func chownAndSync(dir string, uid int) error {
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

// exchange replaces dir with its subdirectory staged, and returns where the old state is kept. The swap is
// atomic unless the file system prevents that, as when dir is a mount point.
func exchange(dir, staged string) (kept string, err error) {
	stamp := time.Now().UTC().Format(stampFormat)
	kept = dir + "." + replacedMark + stamp
	if err = os.Rename(staged, kept); err != nil {
		return exchangeContents(dir, staged, stamp)
	}
	if err = unix.Renameat2(unix.AT_FDCWD, kept, unix.AT_FDCWD, dir, unix.RENAME_EXCHANGE); err != nil {
		if back := os.Rename(kept, staged); back != nil {
			return "", errors.Join(err, back)
		}
		return exchangeContents(dir, staged, stamp)
	}
	// Remove only succeeds if the old state folder was empty.
	_ = os.Remove(kept)
	if _, gone := os.Lstat(kept); gone != nil {
		kept = ""
	}
	return kept, disk.SyncDir(filepath.Dir(dir))
}

// exchangeContents moves the entries of dir into a new subdirectory, and then the entries of staged into dir.
// After an error, it rolls back all moves.
func exchangeContents(dir, staged, stamp string) (kept string, err error) {
	kept = filepath.Join(dir, replacedMark+stamp)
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
		return strings.HasPrefix(name, replacedMark) || strings.HasPrefix(name, tempPrefix) || name == "lost+found"
	})
	if err == nil {
		err = move(staged, dir, func(string) bool { return false })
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
		return "", fmt.Errorf("cannot move the restored state into place: %w", err)
	}
	return kept, disk.SyncDir(dir)
}
