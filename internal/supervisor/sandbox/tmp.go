package sandbox

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/process"
)

// tmpFolders are the folders that private_tmp replaces.
var tmpFolders = []string{"/tmp", "/var/tmp"}

// privateTmp is the /tmp and /var/tmp of one run. It does not change once a Run has it.
type privateTmp struct {
	// mounts maps the path that the program sees to the directory on the host.
	mounts map[string]string
	// pins are file locks that keep the host's temporary file cleaner away from these directories.
	pins []*os.File
}

// unpin releases the file locks on the directories. It does nothing for a nil receiver.
func (t *privateTmp) unpin() {
	if t != nil {
		for _, pin := range t.pins {
			pin.Close()
		}
	}
}

// hasPrivateTmp reports whether the configuration gives the run its own /tmp.
func (r *Run) hasPrivateTmp() bool {
	return r.spec.Protection.PrivateTmp || r.spec.Protection.Protect && ThisSystem().Mounts
}

// useTmp pins the folders of a private /tmp and makes them those of the run. The caller holds r.mu.
func (r *Run) useTmp(mounts map[string]string) {
	tmp := &privateTmp{mounts: mounts}
	for _, folder := range mounts {
		pin, err := disk.Pin(filepath.Dir(folder))
		if err != nil {
			r.manager.Log.Warn("the host's cleanup of temporary files may empty the private /tmp of '"+
				r.spec.Namespec().String()+"'", "error", err)
			continue
		}
		tmp.pins = append(tmp.pins, pin)
	}
	r.tmp.Swap(tmp).unpin()
}

// resumeTmp locks the private /tmp of a run again after an upgrade or a crash, which released the earlier
// locks.
func (r *Run) resumeTmp() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.ended && r.prepared == nil && r.hasPrivateTmp() {
		r.useTmp(mountsOf(r.manager.findTmp(r.manager.tmpPrefix(r.spec.Namespec()))))
	}
}

// HostPath returns the path at which the daemon finds a file that the program names. The two differ for a file in a
// private /tmp. ok is false until the run has made or found that folder. HostPath never waits.
func (r *Run) HostPath(path string) (host string, ok bool) {
	if r == nil || !IsInTmp(path) || !r.hasPrivateTmp() {
		return path, true
	}
	tmp := r.tmp.Load()
	if tmp == nil {
		return "", false
	}
	for target, source := range tmp.mounts {
		if rest, found := strings.CutPrefix(filepath.Clean(path), target+"/"); found {
			return filepath.Join(source, rest), true
		}
	}
	return path, true
}

// IsInTmp reports whether a path is below a folder that private_tmp replaces.
func IsInTmp(path string) bool {
	return slices.ContainsFunc(tmpFolders, func(tmp string) bool { return Contains(tmp, filepath.Dir(path)) })
}

// Sweep removes, in the background, the private /tmp directories that a killed daemon left behind. Call it
// after Begin has been called for all runs that continue.
func (k *Manager) Sweep() {
	k.removing.Go(func() {
		found := k.findTmp(k.daemonPrefix())
		k.mu.Lock()
		for ns := range k.latest {
			prefix := k.tmpPrefix(ns)
			found = slices.DeleteFunc(found, func(path string) bool {
				return strings.HasPrefix(filepath.Base(path), prefix)
			})
		}
		k.mu.Unlock()
		if err := removeAll(found); err != nil {
			k.Log.Warn("cannot remove the temporary folders of an earlier daemon", "error", err)
		}
	})
}

func (k *Manager) daemonPrefix() string {
	return fmt.Sprintf("supvisors-private-%.4x-", sha256.Sum256([]byte(k.Daemon)))
}

func (k *Manager) tmpPrefix(ns process.Namespec) string {
	return fmt.Sprintf("%s%.8x-", k.daemonPrefix(), sha256.Sum256([]byte(ns.Group+":"+ns.Process)))
}

// findTmp returns the temporary directories whose names start with prefix. It checks their owner and mode,
// because any user can create a directory with such a name.
func (k *Manager) findTmp(prefix string) (own []string) {
	for _, tmp := range tmpFolders {
		paths, _ := filepath.Glob(filepath.Join(tmp, prefix+"*")) // The pattern is always valid.
		for _, path := range paths {
			var s syscall.Stat_t
			if syscall.Lstat(path, &s) == nil && int(s.Uid) == os.Geteuid() && s.Mode == syscall.S_IFDIR|0o700 {
				own = append(own, path)
			}
		}
	}
	return own
}

// mountsOf returns the mounts for the folders that findTmp has found.
func mountsOf(found []string) map[string]string {
	mounts := map[string]string{}
	for _, outer := range found {
		mounts[filepath.Dir(outer)] = outer + "/tmp"
	}
	return mounts
}

// makeTmp returns the directories that replace /tmp and /var/tmp. Each lies in an outer directory that only
// root can enter. An inherited run keeps its existing directories.
func (k *Manager) makeTmp(ns process.Namespec, inherited bool) (map[string]string, error) {
	found := k.findTmp(k.tmpPrefix(ns))
	if !inherited {
		if err := removeAll(found); err != nil {
			return nil, err
		}
		found = nil
	}
	mounts := mountsOf(found)
	for _, tmp := range tmpFolders {
		// On a minimal system, /var/tmp may be missing or be a link to /tmp.
		if info, err := os.Lstat(tmp); err != nil || !info.IsDir() || mounts[tmp] != "" {
			continue
		}
		outer, err := os.MkdirTemp(tmp, k.tmpPrefix(ns))
		if err != nil {
			return nil, err
		}
		inner := outer + "/tmp"
		err = errors.Join(os.Chmod(outer, 0o700), os.Mkdir(inner, 0o700), os.Chmod(inner, os.ModeSticky|0o777))
		if err != nil {
			return nil, err
		}
		mounts[tmp] = inner
	}
	if len(mounts) == 0 {
		return nil, errors.New("/tmp and /var/tmp are not folders")
	}
	return mounts, nil
}

func removeAll(paths []string) (err error) {
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}
