// Package fence ends a process before its lease does, even if the daemon hangs or is dead. Each lease has a folder in memory. The daemon keeps the end of the
// lease there, each child enters itself before its exec, and a watchdog kills them and their descendants when the end comes
// near. If the daemon and the watchdog both die, a Tripwire has the kernel kill them.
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

// The names in a Folder.
const leaseFile, guardedFolder, watchdogFile = "lease", "guarded", "watchdog"

func (f Folder) path(name string) string { return filepath.Join(string(f), name) }

// LeaseFile returns the file that the process reads: "TOKEN UNTIL".
func (f Folder) LeaseFile() string { return f.path(leaseFile) }

// Make makes the folder. All users can read the lease.
func (f Folder) Make() error {
	return errors.Join(os.MkdirAll(f.path(guardedFolder), 0o700), os.Chmod(string(f), 0o755))
}

// IsIntact reports whether processes can be entered in the folder.
func (f Folder) IsIntact() bool { return unix.Access(f.path(guardedFolder), unix.F_OK) == nil }

// Extend replaces the lease file as a whole.
func (f Folder) Extend(token int64, until time.Duration) error {
	return replace(f.LeaseFile(), fmt.Appendf(nil, "%d %d.%03d\n", token, until/time.Second,
		until%time.Second/time.Millisecond))
}

// replace runs at each renewal. Package os would take more system calls.
func replace(path string, data []byte) error {
	// The name has the pid because a child and the daemon may both enter that child.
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
	if err == nil && unix.Renameat2(unix.AT_FDCWD, next, unix.AT_FDCWD, path, unix.RENAME_EXCHANGE) == nil { // a plain rename has ext4 write the file to the disk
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

// Guard says what has to end with a lease.
type Guard struct {
	Folder    Folder            `json:"folder"`
	Token     int64             `json:"token"`
	Group     bool              `json:"group,omitempty"`  // always set; watchdogs of earlier releases read it
	Cgroup    string            `json:"cgroup,omitempty"` // all in this one
	Addresses []process.Address `json:"addresses,omitempty"`
	Started   uint64            `json:"started,omitempty"` // tells the process from a later one with its pid
}

// Enter has a process end with the lease. It fails if the lease is no longer that of the token, or if the watchdog may have looked already.
func (g Guard) Enter(pid int) error {
	p, _, lives := leftover.Look(pid)
	if !lives {
		return errors.New("the process is not in /proc")
	}
	g.Started = p.Started
	g.Group = true
	data, _ := json.Marshal(g) // it has only texts and numbers
	if err := replace(filepath.Join(g.Folder.path(guardedFolder), strconv.Itoa(pid)), data); err != nil {
		return err
	}
	if token, until, err := g.Folder.Lease(); err != nil || token != g.Token || until-Margin <= Now() {
		return errors.New("the lease has ended")
	}
	return nil
}

// Adopt is Enter for a process that runs already, unless it has entered itself.
func (g Guard) Adopt(pid int) error {
	if _, err := os.Stat(filepath.Join(g.Folder.path(guardedFolder), strconv.Itoa(pid))); err == nil {
		return nil
	}
	return g.Enter(pid)
}

// guarded calls do for each process that was entered. reused says that it has ended, and another process has its pid.
func (f Folder) guarded(do func(pid int, g Guard, lives, reused bool)) {
	entries, _ := os.ReadDir(f.path(guardedFolder)) // without the folder there is none
	for _, e := range entries {
		var g Guard
		pid, err := strconv.Atoi(e.Name())
		if data, _ := os.ReadFile(filepath.Join(f.path(guardedFolder), e.Name())); err == nil && pid > 1 &&
			json.Unmarshal(data, &g) == nil {
			p, _, exists := leftover.Look(pid)
			do(pid, g, exists && p.Started == g.Started, exists && p.Started != g.Started)
		}
	}
}

// Prune forgets the processes of which nothing is left. A process that restarts again and again would fill the folder.
func (f Folder) Prune() {
	var gone []int
	kept := false
	f.guarded(func(pid int, g Guard, lives, reused bool) {
		if lives || !reused && unix.Kill(-pid, 0) == nil {
			kept = true
		} else {
			gone = append(gone, pid)
		}
	})
	if !kept && len(gone) > 0 { // it has the addresses, which stay until the restart
		gone = gone[:len(gone)-1]
	}
	for _, pid := range gone {
		_ = os.Remove(filepath.Join(f.path(guardedFolder), strconv.Itoa(pid))) // else the next call does it
	}
}

// Remove removes the folder. Its watchdogs end.
func (f Folder) Remove() error {
	if err := os.Remove(f.LeaseFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(string(f))
}
