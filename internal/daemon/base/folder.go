package base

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

// StateDir returns where the state of a daemon with this configuration lies.
func StateDir(cfg *config.Config) string { return StateFolder(cfg).Where() }

// NewStateDir returns where the state of a daemon with this configuration is to lie, and the pid of the daemon that has its state there now, 0 for none.
func NewStateDir(cfg *config.Config) (dir string, pid int) {
	dir = StateFolder(cfg).Dir
	return dir, leftover.Daemon(filepath.Join(StateDir(cfg), RecordsFile))
}

// StateFolder tells where what must survive a restart is kept: in state_dir, else beside the pid file. That one is often below /run, which
// does not survive the end of the host; its place is below /var/lib then.
func StateFolder(cfg *config.Config) state.FolderConfig {
	beside := BesidePidfile(cfg, ".state")
	lasting := beside
	for _, run := range []string{"/run/", "/var/run/"} {
		if path, below := strings.CutPrefix(beside, run); below {
			lasting = filepath.Join("/var/lib/supvisors", path)
		}
	}
	switch dir := cfg.StateDir(); {
	case dir != "":
		return state.FolderConfig{Dir: dir, Former: []string{lasting, beside}}
	case lasting == beside || mounted(beside) || !possible(lasting): // for a daemon that is not root
		return state.FolderConfig{Dir: beside}
	}
	return state.FolderConfig{Dir: lasting, Former: []string{beside}}
}

// BesidePidfile returns the path of the pid file with another ending.
func BesidePidfile(cfg *config.Config, ending string) string {
	pidfile := cfg.Supervisord.Pidfile
	return strings.TrimSuffix(pidfile, filepath.Ext(pidfile)) + ending
}

// mounted reports whether a directory below /run is on a file system of its own, such as the volume of a container.
func mounted(dir string) bool {
	var there, run unix.Stat_t
	return unix.Stat(dir, &there) == nil && unix.Stat("/run", &run) == nil && there.Dev != run.Dev
}

// possible reports whether a directory is there or can be made.
func possible(dir string) bool {
	if _, err := os.Stat(dir); err == nil {
		return true
	}
	for parent := filepath.Dir(dir); ; parent = filepath.Dir(parent) {
		if err := unix.Access(parent, unix.W_OK); err != unix.ENOENT {
			return err == nil
		}
	}
}

// MakeStateFolder makes the directory for the user that the daemon is about to become. That user may not create it below /var/lib.
func MakeStateFolder(cfg *config.Config) error {
	uid, dir := cfg.Supervisord.UID, StateFolder(cfg).Dir
	if _, err := os.Lstat(dir); err == nil || !keepsState(cfg) {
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

// HasPlace reports whether there is a place for it. The pid file /dev/null, as in containers, does not identify one daemon.
func HasPlace(cfg *config.Config) bool {
	info, err := os.Stat(cfg.Supervisord.Pidfile)
	return cfg.StateDir() != "" || err != nil || info.Mode().IsRegular()
}

// ClaimState makes the state folder ready for a file that a part writes there by itself. Without a place for it, that is fs.ErrNotExist.
func (b *Base) ClaimState() error {
	if !keepsState(b.Config) {
		return fs.ErrNotExist
	}
	return b.State.Claim()
}

// keepsState reports whether the daemon needs a state folder.
func keepsState(cfg *config.Config) bool {
	return cfg.Supvisors != nil || cfg.Device != nil || cfg.Agent != nil || cfg.Supervisord.RestoreState || cfg.HasJobs() ||
		(cfg.Supervisord.Fleet || len(cfg.Releases) > 0) && HasPlace(cfg) ||
		(cfg.Supervisord.History || cfg.Supervisord.Leftovers != config.IgnoreLeftovers) && HasPlace(cfg)
}

// DisabilitiesFile is where it is kept which programs are disabled: disabilities_file, else with the state of a node with the agent API; "" for
// nowhere.
func DisabilitiesFile(cfg *config.Config) string {
	switch {
	case cfg.Supvisors != nil && cfg.Supvisors.DisabilitiesFile != "":
		return cfg.Supvisors.DisabilitiesFile
	case cfg.Agent != nil:
		return "disabilities.json"
	}
	return ""
}

// RecordsFile is where the children are written down for the next daemon, which may have to deal with them.
const RecordsFile = "children"

// stateTime is how long the disk of the state folder may take at the end of the daemon. What it has not taken by then is lost, as after a kill.
const stateTime = 10 * time.Second

// InTime waits for the disk of the state folder, but not for ever.
func (b *Base) InTime(write func()) error {
	written := make(chan struct{})
	go func() {
		defer close(written)
		write()
	}()
	select {
	case <-written:
		return nil
	case <-time.After(stateTime):
		return errors.New("the disk of the state folder " + b.State.Path("") + " does not answer")
	}
}

// OutsideFile is the name in a backup of what disabilities_file names, if that is set.
const OutsideFile = "disabilities.json"
