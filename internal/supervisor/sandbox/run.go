package sandbox

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/process"
)

// A Run is one run of a process together with its hook and check commands, which share its directories. A nil
// Run imposes no restrictions.
type Run struct {
	manager *Manager
	spec    *process.Spec
	// isInherited is true if the run began before an upgrade or a crash, so its directories already exist.
	isInherited bool
	// gone is closed when the run's directories have been removed.
	gone chan struct{}

	// tmp is nil until the private /tmp has been created or found.
	tmp atomic.Pointer[privateTmp]

	mu sync.Mutex
	// previousGone is the gone channel of the previous run of the same process, or nil.
	previousGone <-chan struct{}
	ended        bool
	prepared     *prepared
}

// prepared holds the sandbox and the environment variables that every child of a run gets.
type prepared struct {
	box       *Box
	variables []string
}

// Prepare returns the Box and the variables of a child. The first call makes the folders, and may wait for a disk.
func (r *Run) Prepare() (*Box, []string, error) {
	if r == nil {
		return nil, nil, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return nil, nil, errors.New("the run has ended")
	}
	r.awaitPrevious()
	if r.prepared == nil {
		p, err := r.prepare()
		if err != nil {
			return nil, nil, err
		}
		r.prepared = p
	}
	return r.prepared.box, r.prepared.variables, nil
}

func (r *Run) awaitPrevious() {
	if r.previousGone != nil {
		<-r.previousGone
	}
}

func (r *Run) prepare() (*prepared, error) {
	system := ThisSystem()
	for _, option := range r.spec.Protection.Options() {
		if reason := system.Refusal(option); reason != "" {
			return nil, &Error{Option: option, Err: errors.New(reason)}
		}
	}
	p := system.withImpliedOptions(r.spec.Protection)
	box := &Box{NoNewPrivileges: p.NoNewPrivileges, Capabilities: p.Capabilities, Groups: p.Groups}
	writable := slices.Clone(p.Writable)
	var variables []string
	for _, kind := range []folderKind{stateFolders, runtimeFolders} {
		paths, err := r.manager.makeFolders(r.spec, kind, kind.names(&p))
		if err != nil {
			return nil, &Error{Option: kind.option, Err: err}
		}
		if paths != nil {
			variables = append(variables, strings.ToUpper(kind.option)+"="+strings.Join(paths, ":"))
			writable = append(writable, paths...)
		}
	}
	if p.PrivateTmp {
		var err error
		box.Mounts, err = r.manager.makeTmp(r.spec.Namespec(), r.isInherited)
		if err != nil {
			return nil, &Error{Option: "private_tmp", Err: err}
		}
		r.useTmp(box.Mounts)
		writable = append(writable, "-/tmp", "-/var/tmp")
	}
	if dir := r.spec.Directory; p.Protect && isWritableDirectory(dir) {
		writable = append(writable, "-"+dir) // If the directory is missing, chdir reports that later.
	}
	if p.Writable != nil || p.Readable != nil {
		box.Files = &Files{Writable: writable, Readable: p.Readable}
	}
	// Without restrictions, a nil Box lets the child start without the exec shim.
	if box.Mounts == nil && !box.NoNewPrivileges && box.Capabilities == nil && box.Groups == nil {
		box = nil
	}
	return &prepared{box: box, variables: variables}, nil
}

// End removes the directories of the run in the background.
func (r *Run) End() {
	if r == nil {
		return
	}
	r.manager.removing.Go(func() {
		defer close(r.gone)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.awaitPrevious()
		r.ended = true
		r.previousGone = nil
		r.manager.release(r)
	})
}
