package sandbox

import (
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Config configures a Manager.
type Config struct {
	// Daemon distinguishes this daemon from others on the host. It must stay the same across restarts.
	Daemon string
	// State returns the state folder, ready for use.
	State func() (string, error)
	Log   *slog.Logger
}

// A Manager creates and removes the directories of all runs of a daemon. Their names derive from the daemon and
// the process, so they can be found again after an upgrade or a crash.
type Manager struct {
	Config
	removing sync.WaitGroup
	// These locks are held while folders that several runs may share are made or removed. State folders have their
	// own, so that a disk that hangs there does not block the runtime folders.
	changingState, changingRuntime sync.Mutex

	// mu guards the fields below. It is never held during file I/O.
	mu     sync.Mutex
	latest map[process.Namespec]*Run
	// runtime counts the runs that use each runtime directory, by name.
	runtime map[string]int
	// sockets holds the paths of the Unix sockets that the daemon keeps open.
	sockets map[string]bool
}

// NewManager returns a Manager without runs.
func NewManager(c Config) *Manager {
	return &Manager{
		Config:  c,
		latest:  map[process.Namespec]*Run{},
		runtime: map[string]int{},
		sockets: map[string]bool{},
	}
}

// Begin returns a new run of a process, or nil if the process has no sandbox options. inherited is true if the
// process was already running before an upgrade or a crash. Begin does not block.
func (k *Manager) Begin(spec *process.Spec, inherited bool) *Run {
	if spec.Protection.Options() == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	r := &Run{manager: k, spec: spec, isInherited: inherited, gone: make(chan struct{})}
	if before := k.latest[spec.Namespec()]; before != nil {
		r.previousGone = before.gone
	}
	k.latest[spec.Namespec()] = r
	for _, name := range spec.Protection.Runtime {
		k.runtime[name]++
	}
	if inherited {
		go r.resumeTmp()
	}
	return r
}

// release removes the directories of an ended run that no other process uses.
func (k *Manager) release(r *Run) {
	ns, p := r.spec.Namespec(), &r.spec.Protection
	var err error
	if p.Protect || p.PrivateTmp {
		err = removeAll(k.findTmp(k.tmpPrefix(ns)))
	}
	r.tmp.Load().unpin()
	k.changingRuntime.Lock()
	defer k.changingRuntime.Unlock()
	for _, name := range k.forget(r) {
		if parent, parentErr := k.parent(runtimeFolders); parentErr == nil {
			err = errors.Join(err, removeFolder(parent, name, k.statSockets()))
		}
	}
	if err != nil {
		k.Log.Warn("folders of the last run of '"+ns.String()+"' stay", "error", err)
	}
}

// forget unregisters a run and returns the runtime directories that no other process uses. The next run of the
// same process waits for their removal, so it starts with empty directories.
func (k *Manager) forget(r *Run) (names []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	next := k.latest[r.spec.Namespec()]
	if next == r {
		delete(k.latest, r.spec.Namespec())
	}
	for _, name := range r.spec.Protection.Runtime {
		k.runtime[name]--
		if k.runtime[name] == 0 || k.runtime[name] == 1 && next != r &&
			slices.Contains(next.spec.Protection.Runtime, name) {
			names = append(names, name)
		}
		if k.runtime[name] == 0 {
			delete(k.runtime, name)
		}
	}
	return names
}

// Wait waits until the folders of ended runs are removed, but not longer than limit.
func (k *Manager) Wait(limit time.Duration) {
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
