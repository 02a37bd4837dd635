// Package edit shows the sections of programs as their files have them, and changes them one at a time.
//
// A client names a program, never a path. The package writes only the main configuration file and files that its [include] matches, and only the
// bytes of that program's section. It writes no text that the daemon would refuse. It shows the files of sets, but never writes them.
package edit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	maxFile = 1 << 20  // bytes of a file that is shown or changed
	maxText = 64 << 10 // bytes of a section that a client sends
	maxUndo = 16       // programs whose last change is kept
	// maxReaders calls read files at once, and one more changes them. Further calls wait for patience at most, so a slow disk holds no more of them.
	maxReaders = 4
	patience   = 10 * time.Second
)

// Config is what an Editor works with.
type Config struct {
	Supervisor *supervisor.Supervisor
	Flags      config.Flags
	// Locked returns why this node allows no editing, with the cure; "" if it does.
	Locked func() string
	// WriteFile and SyncDir are Write and SyncDir of the package disk.
	WriteFile func(path string, data []byte, mode fs.FileMode, uid, gid int) error
	SyncDir   func(dir string) error
}

// Editor serves the programs of one node. Any goroutine may call its methods.
type Editor struct {
	Config
	readers, writer chan struct{}

	mu   sync.Mutex
	past []*edit // the last change of each program, oldest first
}

// New returns an Editor.
func New(cfg Config) *Editor {
	return &Editor{Config: cfg, readers: make(chan struct{}, maxReaders), writer: make(chan struct{}, 1)}
}

// Action is the kind of a Change.
type Action string

// The actions.
const (
	Write  Action = "write" // replaces the section, or adds it in a new file
	Remove Action = "remove"
	Undo   Action = "undo" // gives the file its content from before the last change of the program
)

// Change is what a client asks for.
type Change struct {
	Action  Action
	Program string
	Version string // from Section; "" for a program without a section
	Text    string // for Write
}

// Check returns the findings and the plan for a change, and writes nothing.
func (e *Editor) Check(ctx context.Context, c Change) (*Preview, error) {
	return inTurn(ctx, e.readers, func() (*Preview, error) {
		ed, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		return e.preview(ed)
	})
}

// Apply checks a change, writes it, and updates the groups of the program. It returns the plan that it has carried out.
func (e *Editor) Apply(ctx context.Context, c Change) ([]Step, error) {
	return inTurn(ctx, e.writer, func() ([]Step, error) {
		ed, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		p, err := e.preview(ed)
		switch {
		case err != nil:
			return nil, err
		case !p.Valid: // without the findings: they may quote a secret, and every reader sees the history
			return nil, rpc.NewFault(rpc.CantReread,
				"the configuration would have errors, so nothing was written. ops.config_check lists them")
		case e.Supervisor.State() != supervisor.Running:
			return nil, supervisor.ErrEnding
		}
		if err := e.store(ed); err != nil {
			return nil, err
		}
		e.remember(ed)
		if err := e.update(rpc.Whole(ctx), p.groups); err != nil {
			return nil, rpc.NewFault(rpc.Failed,
				fmt.Sprintf("%s is written, but the update failed: %v. Run the update again, or undo the change",
					ed.old.path, err))
		}
		return p.Steps, nil
	})
}

func (e *Editor) update(ctx context.Context, groups []string) error {
	for _, group := range groups {
		_, err := e.Supervisor.RereadGroup(group)
		if err == nil {
			err = e.Supervisor.UpdateGroup(ctx, group, func() {})
		}
		if err != nil && !errors.Is(err, supervisor.ErrBadName) { // a removed group may never have been active
			return err
		}
	}
	return nil
}

func inTurn[T any](ctx context.Context, slots chan struct{}, work func() (T, error)) (none T, err error) {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
		return work()
	case <-time.After(patience):
		return none, rpc.NewFault(rpc.Failed, "other calls still work on the configuration. Try again later")
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// lockedFor returns why the caller cannot edit on this node, "" if the caller can. It looks at the caller itself, because the node that forwards a call
// may have a port without a login.
func (e *Editor) lockedFor(ctx context.Context) string {
	switch who, why := caller.From(ctx), e.Locked(); {
	case who.Role != "" && who.Role != rpc.Admin.Role():
		return "Editing takes the role admin."
	case why == "" && who.User == "" && who.Address != caller.Unix:
		return "Editing takes a login. Use a node whose port asks for one."
	default:
		return why
	}
}

func (e *Editor) remember(ed *edit) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.past = append(slices.DeleteFunc(e.past, func(other *edit) bool { return other.program == ed.program }), ed)
	e.past = slices.Delete(e.past, 0, max(0, len(e.past)-maxUndo))
}

func (e *Editor) changes() []*edit {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.past)
}
