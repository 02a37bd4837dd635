package edit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// maxFile is the size limit, in bytes, for a configuration file that is shown or changed.
	maxFile = 1 << 20
	// maxText is the size limit, in bytes, for a section that a client sends.
	maxText = 64 << 10
	// maxUndo is the number of programs whose last change is kept for undo.
	maxUndo = 16
	// At most maxReaders calls read files concurrently, and one more call may write. Further calls fail after
	// waiting for slotTimeout, so that a slow disk cannot block an unlimited number of requests.
	maxReaders  = 4
	slotTimeout = 10 * time.Second
)

// Config holds the dependencies of an Editor.
type Config struct {
	Supervisor *supervisor.Supervisor
	Flags      config.Flags
	// Locked returns the reason why editing is disabled on this node, with a hint for enabling it. It returns
	// "" if editing is allowed.
	Locked func() string
	// WriteFile and SyncDir are normally disk.Write and disk.SyncDir.
	WriteFile func(path string, data []byte, mode fs.FileMode, uid, gid int) error
	SyncDir   func(dir string) error
}

// Editor shows and changes the program sections in the configuration files of one node. It is safe for
// concurrent use.
type Editor struct {
	Config
	// readers and writer are semaphores that limit the number of concurrent calls.
	readers, writer chan struct{}

	mu sync.Mutex
	// past holds the last change of each program, oldest first. It is guarded by mu.
	past []*edit
}

// New returns an Editor.
func New(cfg Config) *Editor {
	return &Editor{Config: cfg, readers: make(chan struct{}, maxReaders), writer: make(chan struct{}, 1)}
}

// Action is the kind of a Change.
type Action string

// These are the actions that a Change can request.
const (
	// Write replaces the section of a program, or adds the section in a new file.
	Write  Action = "write"
	Remove Action = "remove"
	// Undo restores the content that the file had before the last change of the program.
	Undo Action = "undo"
)

// Change is a client's request to write or remove the section of one program, or to undo its last change.
type Change struct {
	Action  Action
	Program string
	// Version is the file version that Editor.Section returned. It is "" for a new program.
	Version string
	// Text is the new section. Only the action Write uses it.
	Text string
}

// Check validates a change and returns the findings and the update plan. It writes nothing.
func (e *Editor) Check(ctx context.Context, c Change) (*Preview, error) {
	return withSlot(ctx, e.readers, func() (*Preview, error) {
		ed, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		return e.preview(ed)
	})
}

// Apply validates a change, writes the file, and updates the groups that contain the program. It returns the
// steps of the update.
func (e *Editor) Apply(ctx context.Context, c Change) ([]Step, error) {
	return withSlot(ctx, e.writer, func() ([]Step, error) {
		ed, err := e.prepare(ctx, c)
		if err != nil {
			return nil, err
		}
		p, err := e.preview(ed)
		switch {
		case err != nil:
			return nil, err
		case !p.Valid:
			// The findings are omitted, because they may quote a secret and all users can read the history.
			return nil, rpc.NewFault(rpc.CantReread,
				"the configuration would have errors, so nothing was written. ops.config_check lists them")
		case e.Supervisor.State() != supervisor.Running:
			return nil, supervisor.ErrShuttingDown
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
		// ErrBadName is expected for a removed group that was never active.
		if err != nil && !errors.Is(err, supervisor.ErrBadName) {
			return err
		}
	}
	return nil
}

func withSlot[T any](ctx context.Context, slots chan struct{}, work func() (T, error)) (none T, err error) {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
		return work()
	case <-time.After(slotTimeout):
		return none, rpc.NewFault(rpc.Failed, "other calls are still using the configuration. Try again later")
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// lockReason returns the reason why the caller may not edit on this node, or "" if the caller may. It checks
// the caller's own login, because a node that forwards the call may have a port without authentication.
func (e *Editor) lockReason(ctx context.Context) string {
	switch client, reason := caller.From(ctx), e.Locked(); {
	case client.Role != "" && client.Role != rpc.Admin.Role():
		return "Editing requires the admin role."
	case reason == "" && client.User == "" && client.Address != caller.Unix:
		return "Editing requires a login. Use a node whose port asks for one."
	default:
		return reason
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
