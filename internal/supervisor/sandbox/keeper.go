package sandbox

import (
	"errors"
	"log/slog"
	"slices"
	"sync"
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
	// These locks are held while folders that several runs may share are made or removed. State folders have their
	// own, so that a disk that hangs there does not block the runtime folders.
	changingState, changingRuntime sync.Mutex

	mu      sync.Mutex // is never held while a disk is asked
	latest  map[process.Namespec]*Run
	runtime map[string]int  // by name: how many runs have the folder
	sockets map[string]bool // the paths of the Unix sockets that the daemon holds
}

// NewKeeper returns a Keeper without runs.
func NewKeeper(c Config) *Keeper {
	return &Keeper{
		Config:  c,
		latest:  map[process.Namespec]*Run{},
		runtime: map[string]int{},
		sockets: map[string]bool{},
	}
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
	if kept {
		go r.resumeTmp()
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
	r.tmp.Load().unpin()
	k.changingRuntime.Lock()
	defer k.changingRuntime.Unlock()
	for _, name := range k.forget(r) {
		if parent, none := k.parent(runtimeFolders); none == nil {
			err = errors.Join(err, removeFolder(parent, name, k.statSockets()))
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
		if k.runtime[name] == 0 || k.runtime[name] == 1 && next != r &&
			slices.Contains(next.spec.Protection.Runtime, name) {
			names = append(names, name)
		}
	}
	return names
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
