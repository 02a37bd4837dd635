package statedir

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// Lasting returns a value for state_dir if the state folder is in memory or temporary, and otherwise "". It also returns
// "" if a user has set state_dir, or if the configuration file will vanish together with the state, as in a trial.
func Lasting(cfg *config.Config) (string, error) {
	host := storage{
		temporary:  []string{"/tmp", "/var/tmp", "/run"},
		ownTemp:    os.TempDir(),
		parents:    []string{systemParent},
		isInMemory: disk.IsInMemory,
	}
	if home, err := os.UserHomeDir(); err == nil && os.Geteuid() != 0 {
		host.parents = append(host.parents, filepath.Join(home, ".local/state/supvisors"))
	}
	return host.chooseLasting(cfg)
}

// storage describes the folders of a host, for the choice of a lasting state folder.
type storage struct {
	// temporary lists the folders that all users share and that the system empties. ownTemp is $TMPDIR.
	temporary []string
	ownTemp   string
	// parents lists the folders below which a lasting state folder may be, the best one first.
	parents []string
	// isInMemory reports whether an existing file is on a file system in memory.
	isInMemory func(path string) bool
}

func (s storage) chooseLasting(cfg *config.Config) (string, error) {
	dir := Locate(cfg).Dir
	ofState, ofConfig := s.findLifetime(dir), s.findLifetime(cfg.Path)
	if cfg.StateDir() != "" || ofState.isLasting() || ofState == ofConfig {
		return "", nil
	}
	for _, parent := range s.parents {
		// The whole path goes into the name, because several daemons may have a pid file with the same name.
		lasting := findUnused(filepath.Join(parent, dir))
		if s.findLifetime(lasting).isLasting() && canCreate(lasting) {
			return lasting, nil
		}
	}
	if !ofConfig.isLasting() { // This host keeps nothing.
		return "", nil
	}
	return "", fmt.Errorf("the state folder %s is temporary, and %s cannot replace it: "+
		"set state_dir in [supervisord] to a folder on a disk", dir, strings.Join(s.parents, " or "))
}

// findUnused returns path, with a number at its end if it exists. A daemon moves its state only to an empty folder.
func findUnused(path string) string {
	unused := path
	for number := 2; ; number++ {
		if _, err := os.Lstat(unused); err != nil {
			return unused
		}
		unused = path + "-" + strconv.Itoa(number)
	}
}

// A lifetime says with what a file vanishes. It is zero for a file that lasts.
type lifetime struct {
	// memory is the device number of the file system if that is in memory.
	memory uint64
	// folder is the temporary folder, such as /tmp/trial for /tmp/trial/etc/supervisord.conf.
	folder string
}

func (l lifetime) isLasting() bool { return l == lifetime{} }

// findLifetime returns the lifetime of a file that need not exist.
func (s storage) findLifetime(path string) (l lifetime) {
	path, existing := resolve(path)
	if s.isInMemory(existing) {
		l.memory = deviceOf(existing)
	}
	ownTemp, _ := resolve(s.ownTemp)
	isOwnTempShared := false
	for _, folder := range s.temporary {
		folder, _ = resolve(folder)
		isOwnTempShared = isOwnTempShared || folder == ownTemp
		// A volume that is mounted below a temporary folder lasts.
		if below, isBelow := strings.CutPrefix(path, folder+"/"); isBelow && deviceOf(folder) == deviceOf(existing) {
			name, _, _ := strings.Cut(below, "/")
			l.folder = filepath.Join(folder, name)
		}
	}
	if !isOwnTempShared && strings.HasPrefix(path, ownTemp+"/") {
		l.folder = ownTemp
	}
	return l
}

// resolve returns the absolute path without symbolic links, and the longest part of that path that exists.
func resolve(path string) (resolved, existing string) {
	path, _ = filepath.Abs(path) // It fails only without a working directory, in which no file could be created.
	existing, err := filepath.EvalSymlinks(path)
	if err == nil || path == "/" || path == "" {
		return existing, existing
	}
	parent, existing := resolve(filepath.Dir(path))
	return filepath.Join(parent, filepath.Base(path)), existing
}

// deviceOf returns the device number of the file system that has path, or 0 if path does not exist.
func deviceOf(path string) uint64 {
	var stat unix.Stat_t
	_ = unix.Stat(path, &stat)
	return uint64(stat.Dev) // The field is narrower on some architectures.
}
