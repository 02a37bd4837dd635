package sandbox

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Config says where a Keeper has its folders.
type Config struct {
	Daemon string // tells this daemon from others on the host, and stays the same over its restarts
	// State returns the state folder, ready for use.
	State func() (string, error)
	Log   *slog.Logger
}

// A Keeper has the folders of all runs of a daemon. Their names follow from the daemon and the process, so a later image or daemon finds them.
type Keeper struct {
	Config
	removing sync.WaitGroup
	changing sync.Mutex // is held while folders that several runs may share are made or removed

	mu      sync.Mutex // is never held while a disk is asked
	latest  map[process.Namespec]*Run
	runtime map[string]int // by name: how many runs have the folder
}

// NewKeeper returns a Keeper without runs.
func NewKeeper(c Config) *Keeper {
	return &Keeper{Config: c, latest: map[process.Namespec]*Run{}, runtime: map[string]int{}}
}

// Begin returns a new run of a process, nil if it has no protection. kept says that it runs already. It never waits.
func (k *Keeper) Begin(spec *process.Spec, kept bool) *Run {
	if spec.Protection.Options() == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	r := &Run{keeper: k, spec: spec, kept: kept, gone: make(chan struct{})}
	if before := k.latest[spec.Namespec()]; before != nil {
		r.before = before.gone
	}
	k.latest[spec.Namespec()] = r
	for _, name := range spec.Protection.Runtime {
		k.runtime[name]++
	}
	return r
}

// release removes what no other process needs.
func (k *Keeper) release(r *Run) {
	ns, p := r.spec.Namespec(), &r.spec.Protection
	var err error
	if p.Protect || p.PrivateTmp {
		err = removeAll(k.findTmp(k.tmpPrefix(ns)))
	}
	k.changing.Lock()
	defer k.changing.Unlock()
	for _, name := range k.forget(r) {
		if parent, none := k.parent(runtimeFolders); none == nil {
			err = errors.Join(err, removeFolder(parent, name))
		}
	}
	if err != nil {
		k.Log.Warn("folders of the last run of '"+ns.String()+"' stay", "error", err)
	}
}

// forget returns the runtime folders that only this run had. The next run of the same process waits for it, and gets them empty.
func (k *Keeper) forget(r *Run) (names []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	next := k.latest[r.spec.Namespec()]
	if next == r {
		delete(k.latest, r.spec.Namespec())
	}
	for _, name := range r.spec.Protection.Runtime {
		k.runtime[name]--
		if k.runtime[name] == 0 || k.runtime[name] == 1 && next != r && slices.Contains(next.spec.Protection.Runtime, name) {
			names = append(names, name)
		}
	}
	return names
}

func (k *Keeper) parent(kind folderKind) (string, error) {
	if ThisSystem().Root {
		return kind.ofRoot, nil
	}
	state, err := k.State()
	return filepath.Join(state, kind.name), err
}

// Wait waits until the folders of ended runs are removed, but not longer than limit.
func (k *Keeper) Wait(limit time.Duration) {
	done := make(chan struct{})
	go func() {
		k.removing.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(limit):
	}
}

// Sweep has the temporary folders removed that a killed daemon has left. Runs that go on must have begun. It never waits.
func (k *Keeper) Sweep() {
	k.removing.Go(func() {
		found := k.findTmp(k.daemonPrefix())
		k.mu.Lock()
		for ns := range k.latest {
			prefix := k.tmpPrefix(ns)
			found = slices.DeleteFunc(found, func(path string) bool { return strings.HasPrefix(filepath.Base(path), prefix) })
		}
		k.mu.Unlock()
		if err := removeAll(found); err != nil {
			k.Log.Warn("temporary folders of an earlier daemon stay", "error", err)
		}
	})
}

var tmpFolders = []string{"/tmp", "/var/tmp"}

func (k *Keeper) daemonPrefix() string {
	return fmt.Sprintf("supvisors-private-%.4x-", sha256.Sum256([]byte(k.Daemon)))
}

func (k *Keeper) tmpPrefix(ns process.Namespec) string {
	return fmt.Sprintf("%s%.8x-", k.daemonPrefix(), sha256.Sum256([]byte(ns.Group+":"+ns.Process)))
}

// findTmp returns the folders with a prefix that belong to this user. Any user can make one of such a name.
func (k *Keeper) findTmp(prefix string) (own []string) {
	for _, tmp := range tmpFolders {
		paths, _ := filepath.Glob(filepath.Join(tmp, prefix+"*")) // the pattern is valid
		for _, path := range paths {
			var s syscall.Stat_t
			if syscall.Lstat(path, &s) == nil && int(s.Uid) == os.Geteuid() && s.Mode == syscall.S_IFDIR|0o700 {
				own = append(own, path)
			}
		}
	}
	return own
}

// makeTmp returns, for /tmp and /var/tmp, the folder that takes its place. It lies in one that only root can enter.
func (k *Keeper) makeTmp(ns process.Namespec, kept bool) (map[string]string, error) {
	mounts, found := map[string]string{}, k.findTmp(k.tmpPrefix(ns))
	if !kept {
		if err := removeAll(found); err != nil {
			return nil, err
		}
		found = nil
	}
	for _, tmp := range tmpFolders {
		if i := slices.IndexFunc(found, func(path string) bool { return filepath.Dir(path) == tmp }); i >= 0 {
			mounts[tmp] = found[i] + "/tmp"
			continue
		}
		if info, err := os.Lstat(tmp); err != nil || !info.IsDir() { // a small system has no /var/tmp, or a link to /tmp
			continue
		}
		parent, err := os.MkdirTemp(tmp, k.tmpPrefix(ns))
		if mounts[tmp] = parent + "/tmp"; err == nil {
			err = errors.Join(os.Chmod(parent, 0o700), os.Mkdir(mounts[tmp], 0o700), os.Chmod(mounts[tmp], os.ModeSticky|0o777))
		}
		if err != nil {
			return nil, err
		}
	}
	if len(mounts) == 0 {
		return nil, errors.New("/tmp and /var/tmp are no folders")
	}
	return mounts, nil
}

func removeAll(paths []string) (err error) {
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}
