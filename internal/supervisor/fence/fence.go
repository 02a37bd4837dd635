package fence

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Margin is how long before the end of its lease a process gets SIGKILL.
const Margin = 150 * time.Millisecond

// Folder is the path of the folder of one lease.
type Folder string

// These are the names of the entries in a Folder.
const leaseFile, guardedFolder, watchdogFile = "lease", "guarded", "watchdog"

func (f Folder) path(name string) string { return filepath.Join(string(f), name) }

// LeaseFile returns the path of the file from which a program can read its lease, in the format "TOKEN UNTIL".
func (f Folder) LeaseFile() string { return f.path(leaseFile) }

// Make creates the folder. All users can read the lease file in it.
func (f Folder) Make() error {
	return errors.Join(os.MkdirAll(f.path(guardedFolder), 0o700), os.Chmod(string(f), 0o755))
}

// IsIntact reports whether the directory in which processes register still exists.
func (f Folder) IsIntact() bool { return unix.Access(f.path(guardedFolder), unix.F_OK) == nil }

// Extend atomically replaces the lease file with a new token and expiry time.
func (f Folder) Extend(token int64, until time.Duration) error {
	return replaceFile(f.LeaseFile(), fmt.Appendf(nil, "%d %d.%03d\n", token, until/time.Second,
		until%time.Second/time.Millisecond))
}

// replaceFile atomically replaces a file. It runs at each lease renewal, so it avoids the extra system calls of
// package os.
func replaceFile(path string, data []byte) error {
	// The temporary name contains the pid, because a child and the daemon may register that child concurrently.
	next := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"."+strconv.Itoa(os.Getpid()))
	fd, err := unix.Open(next, unix.O_WRONLY|unix.O_CREAT|unix.O_TRUNC|unix.O_CLOEXEC, 0o644)
	if err == nil {
		var n int
		n, err = unix.Write(fd, data)
		if err == nil && n < len(data) {
			err = unix.ENOSPC
		}
		err = cmp.Or(err, unix.Fchmod(fd, 0o644), unix.Close(fd))
	}
	// Prefer RENAME_EXCHANGE, because a plain rename makes ext4 flush the file to disk.
	if err == nil && unix.Renameat2(unix.AT_FDCWD, next, unix.AT_FDCWD, path, unix.RENAME_EXCHANGE) == nil {
		err = unix.Unlink(next)
	} else if err == nil {
		err = unix.Rename(next, path)
	}
	if err != nil {
		return &os.PathError{Op: "write", Path: path, Err: err}
	}
	return nil
}

// Lease reads the lease file.
func (f Folder) Lease() (token int64, until time.Duration, err error) {
	text, err := os.ReadFile(f.LeaseFile())
	var seconds, milliseconds int64
	if err == nil {
		_, err = fmt.Sscanf(string(text), "%d %d.%d", &token, &seconds, &milliseconds)
	}
	return token, time.Duration(seconds)*time.Second + time.Duration(milliseconds)*time.Millisecond, err
}

// HasEnded reports whether no process may run any more under the lease with the given token.
func (f Folder) HasEnded(token int64) bool {
	current, until, err := f.Lease()
	return err != nil || current != token || until-Margin <= Now()
}

// A Guard describes the processes and addresses that must be removed when a lease expires.
type Guard struct {
	Folder Folder `json:"folder"`
	Token  int64  `json:"token"`
	// Group is always true. A watchdog outlives upgrades in place, and one that an early release has started kills the
	// process group only if Group is set.
	Group bool `json:"group,omitempty"`
	// Cgroup, if not empty, is a cgroup whose members are all killed.
	Cgroup    string            `json:"cgroup,omitempty"`
	Addresses []process.Address `json:"addresses,omitempty"`
	// Started is the process's start time, which distinguishes it from a later process with the same pid.
	Started uint64 `json:"started,omitempty"`
}

// Register arranges for a process to be killed when the lease expires. It fails if the lease has another token,
// or is so close to expiry that the watchdog may already have read the registrations.
func (g Guard) Register(pid int) error {
	p, _, isAlive := leftover.Lookup(pid)
	if !isAlive {
		return errors.New("the process is not in /proc")
	}
	g.Started = p.Started
	g.Group = true
	data, _ := json.Marshal(g) // Encoding a Guard cannot fail.
	if err := replaceFile(filepath.Join(g.Folder.path(guardedFolder), strconv.Itoa(pid)), data); err != nil {
		return err
	}
	if g.Folder.HasEnded(g.Token) {
		return errors.New("the lease has ended")
	}
	return nil
}

// Adopt registers a running process, unless the process has already registered itself.
func (g Guard) Adopt(pid int) error {
	if _, err := os.Stat(filepath.Join(g.Folder.path(guardedFolder), strconv.Itoa(pid))); err == nil {
		return nil
	}
	return g.Register(pid)
}

// forEachGuard calls do for each registered process. isReused means that the process has exited and another
// process has its pid.
func (f Folder) forEachGuard(do func(pid int, g Guard, isAlive, isReused bool)) {
	entries, _ := os.ReadDir(f.path(guardedFolder)) // A missing folder has no registrations.
	for _, e := range entries {
		var g Guard
		pid, err := strconv.Atoi(e.Name())
		if data, _ := os.ReadFile(filepath.Join(f.path(guardedFolder), e.Name())); err == nil && pid > 1 &&
			json.Unmarshal(data, &g) == nil {
			p, _, exists := leftover.Lookup(pid)
			do(pid, g, exists && p.Started == g.Started, exists && p.Started != g.Started)
		}
	}
}

// Prune removes the registrations of exited processes whose groups are empty. Otherwise a program that keeps
// restarting would fill the folder.
func (f Folder) Prune() {
	var gone []int
	kept := false
	f.forEachGuard(func(pid int, g Guard, isAlive, isReused bool) {
		if isAlive || !isReused && unix.Kill(-pid, 0) == nil {
			kept = true
		} else {
			gone = append(gone, pid)
		}
	})
	// Keep one registration, because it lists the addresses, which remain on the host until the program
	// restarts.
	if !kept && len(gone) > 0 {
		gone = gone[:len(gone)-1]
	}
	for _, pid := range gone {
		// If the removal fails, the next Prune tries again.
		_ = os.Remove(filepath.Join(f.path(guardedFolder), strconv.Itoa(pid)))
	}
}

// Remove removes the folder. A watchdog that has already read the lease still enforces the last known expiry
// time.
func (f Folder) Remove() error {
	if err := os.Remove(f.LeaseFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(string(f))
}
