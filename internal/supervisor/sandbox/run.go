package sandbox

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/process"
)

// A Run is one run of a process with the commands around it. They share its folders. A nil Run limits nothing.
type Run struct {
	keeper *Keeper
	spec   *process.Spec
	kept   bool          // it began under an earlier image or daemon, so its folders are there
	gone   chan struct{} // is closed when they are removed

	tmp atomic.Pointer[privateTmp] // nil until the private /tmp is made or found

	mu       sync.Mutex
	before   <-chan struct{} // the same for the run before; nil for none
	ended    bool
	prepared *prepared
}

// prepared is what each child of a run gets.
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
	r.awaitBefore()
	if r.prepared == nil {
		p, err := r.prepare()
		if err != nil {
			return nil, nil, err
		}
		r.prepared = p
	}
	return r.prepared.box, r.prepared.variables, nil
}

func (r *Run) awaitBefore() {
	if r.before != nil {
		<-r.before
	}
}

func (r *Run) prepare() (*prepared, error) {
	system := ThisSystem()
	for _, option := range r.spec.Protection.Options() {
		if why := system.Refusal(option); why != "" {
			return nil, &Error{Option: option, Err: errors.New(why)}
		}
	}
	p := system.complete(r.spec.Protection)
	box := &Box{NoNewPrivileges: p.NoNewPrivileges, Capabilities: p.Capabilities, Groups: p.Groups}
	writable := slices.Clone(p.Writable)
	var variables []string
	for _, kind := range []folderKind{stateFolders, runtimeFolders} {
		paths, err := r.keeper.makeFolders(r.spec, kind, kind.names(&p))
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
		box.Mounts, err = r.keeper.makeTmp(r.spec.Namespec(), r.kept)
		if err != nil {
			return nil, &Error{Option: "private_tmp", Err: err}
		}
		r.useTmp(box.Mounts)
		writable = append(writable, "-/tmp", "-/var/tmp")
	}
	if dir := r.spec.Directory; p.Protect && isWritableDirectory(dir) {
		writable = append(writable, "-"+dir) // the chdir reports one that is missing
	}
	if p.Writable != nil || p.Readable != nil {
		box.Files = &Files{Writable: writable, Readable: p.Readable}
	}
	if box.Mounts == nil && !box.NoNewPrivileges && box.Capabilities == nil && box.Groups == nil { // a plain fork will do
		box = nil
	}
	return &prepared{box: box, variables: variables}, nil
}

// End has the folders of the run removed. It never waits.
func (r *Run) End() {
	if r == nil {
		return
	}
	r.keeper.removing.Go(func() {
		defer close(r.gone)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.awaitBefore()
		r.ended = true
		r.before = nil
		r.keeper.release(r)
	})
}
