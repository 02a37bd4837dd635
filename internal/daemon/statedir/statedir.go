package statedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// systemParent holds the state folders that would not survive a reboot beside their pid files.
const systemParent = "/var/lib/supvisors"

// Current returns the directory that currently holds the state of a daemon with this configuration.
func Current(cfg *config.Config) string { return Locate(cfg).CurrentDir() }

// Target returns the directory in which a daemon with this configuration will store its state. It also returns the PID
// of the daemon that is using the current state, or 0 if none is running.
func Target(cfg *config.Config) (dir string, pid int) {
	dir = Locate(cfg).Dir
	return dir, leftover.Daemon(filepath.Join(Current(cfg), ChildrenFile))
}

// Locate returns the location of the state folder: state_dir if that is set, or else next to the pid file. Because /run
// does not survive a reboot, a pid file below /run puts the folder below /var/lib/supvisors if possible.
func Locate(cfg *config.Config) state.FolderConfig {
	beside := BesidePidfile(cfg, ".state")
	persistent := beside
	for _, run := range []string{"/run/", "/var/run/"} {
		if path, below := strings.CutPrefix(beside, run); below {
			persistent = filepath.Join(systemParent, path)
		}
	}
	switch dir := cfg.StateDir(); {
	case dir != "":
		return state.FolderConfig{Dir: dir, FormerDirs: []string{persistent, beside}}
	case persistent == beside || isMounted(beside) || !canCreate(persistent): // Usually only root may write to /var/lib.
		return state.FolderConfig{Dir: beside}
	}
	return state.FolderConfig{Dir: persistent, FormerDirs: []string{beside}}
}

// BesidePidfile returns the path of the pid file with its extension replaced.
func BesidePidfile(cfg *config.Config, extension string) string {
	pidfile := cfg.Supervisord.Pidfile
	return strings.TrimSuffix(pidfile, filepath.Ext(pidfile)) + extension
}

// isMounted reports whether a directory below /run is on a separate file system, such as a container's volume.
func isMounted(dir string) bool {
	device := deviceOf(dir)
	return device != 0 && device != deviceOf("/run")
}

// canCreate reports whether a directory exists or can be created.
func canCreate(dir string) bool {
	if _, err := os.Stat(dir); err == nil {
		return true
	}
	for parent := filepath.Dir(dir); ; parent = filepath.Dir(parent) {
		if err := unix.Access(parent, unix.W_OK); err != unix.ENOENT {
			return err == nil
		}
	}
}

// Create creates the state folder for the user that the daemon is about to switch to, because that user may lack the
// permission to create it below /var/lib.
func Create(cfg *config.Config) error {
	uid, dir := cfg.Supervisord.UID, Locate(cfg).Dir
	if _, err := os.Lstat(dir); err == nil || !isNeeded(cfg) {
		return nil
	}
	gid, err := ini.GIDOf(uid)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(dir), 0o755)
	}
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	if err == nil {
		err = os.Chown(dir, uid, gid)
	}
	return err
}

// IsAvailable reports whether the configuration yields a location for the state folder. A pid file such as /dev/null,
// which is common in containers, yields none because it does not identify one daemon.
func IsAvailable(cfg *config.Config) bool {
	info, err := os.Stat(cfg.Supervisord.Pidfile)
	return cfg.StateDir() != "" || err != nil || info.Mode().IsRegular()
}

// Claim prepares the state folder for a file that a part writes directly. It returns fs.ErrNotExist if the daemon keeps
// no state with this configuration.
func Claim(cfg *config.Config, folder *state.Folder) error {
	if !isNeeded(cfg) {
		return fs.ErrNotExist
	}
	return folder.Claim()
}

// isNeeded reports whether the daemon needs a state folder.
func isNeeded(cfg *config.Config) bool {
	if cfg.RequiresStateDir() {
		return true
	}
	o := cfg.Supervisord
	isUseful := o.Fleet || len(cfg.Releases) > 0 || o.History || o.Leftovers != config.IgnoreLeftovers
	return isUseful && IsAvailable(cfg)
}

// DisabilitiesFile returns the file that lists the disabled programs: disabilities_file if that is set, or else a file
// in the state folder. It returns "" for a daemon that has no API to disable a program.
func DisabilitiesFile(cfg *config.Config) string {
	switch {
	case cfg.Supvisors != nil && cfg.Supvisors.DisabilitiesFile != "":
		return cfg.Supvisors.DisabilitiesFile
	case cfg.Supvisors != nil || cfg.Agent != nil:
		return "disabilities.json"
	}
	return ""
}

// ChildrenFile is the file in the state folder that lists the daemon's child processes, so that the next daemon can
// find them after a crash.
const ChildrenFile = "children"

// diskTimeout is how long AwaitDisk waits. At shutdown, data that has not been written by then is lost.
const diskTimeout = 10 * time.Second

// AwaitDisk runs write in a goroutine and waits for it. It returns an error if write takes longer than diskTimeout.
func AwaitDisk(folder *state.Folder, write func()) error {
	written := make(chan struct{})
	go func() {
		defer close(written)
		write()
	}()
	select {
	case <-written:
		return nil
	case <-time.After(diskTimeout):
		return errors.New("the disk of the state folder " + folder.Path("") + " does not respond")
	}
}

// DisabilitiesBackupName is the name under which a backup stores the file of the disabilities_file option.
const DisabilitiesBackupName = "disabilities.json"
