package child

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// AttachedGraceSecs is the time between SIGTERM and SIGKILL for the process tree of an attached command.
const AttachedGraceSecs = 5

// AttachedCommand describes a command to whose standard streams a user is attached.
type AttachedCommand struct {
	// Spec supplies the user, directory, environment, limits and protection.
	Spec process.Spec
	Args []string
	// Env holds variables that override all others.
	Env []string
	// Files become stdin, stdout and stderr. StartAttached does not close them.
	Files [3]*os.File
	// HasTerminal makes stdin the controlling terminal.
	HasTerminal bool
	// IsInSet gives the command the secrets of its group even if the daemon has not loaded that group yet. It must be
	// true only if a set defines the group.
	IsInSet bool
}

// attachment holds what Spawn and ExecShim do differently for an attached command. Such a command leads a session, so
// it cannot reach the daemon's terminal, and it ignores no signals, so that pipelines work as in a login shell.
type attachment struct {
	HasTerminal bool `json:"terminal,omitempty"`
	// Marker is the argument for leftover.Mark, or "" if the system has no markers.
	Marker string `json:"marker,omitempty"`
	files  [3]*os.File
}

// Attached is a running AttachedCommand. Its owner must call Wait.
type Attached struct {
	child   *osChild
	name    process.Namespec
	folders *sandbox.Run
	exited  <-chan syscall.WaitStatus
	// grace is the time between SIGTERM and SIGKILL for the process tree.
	grace time.Duration
	// secrets holds the values of the command's environment that must be masked if the daemon keeps its output.
	secrets []secret.String
}

// StartAttached starts a command. The error is a *CommandError if the executable is missing or unusable.
func (s *Shared) StartAttached(ctx context.Context, c AttachedCommand) (*Attached, error) {
	if _, isReal := s.Spawner.(*System); !isReal {
		return nil, errors.ErrUnsupported
	}
	spec := &c.Spec
	// The name selects the cgroup, the private /tmp and the descendants, so no other process may have it.
	spec.Name = "run-" + strings.ToLower(rand.Text()[:10])
	spec.StopSignal = syscall.SIGTERM
	spec.StopWaitSecs = AttachedGraceSecs
	spec.StopAsGroup = true
	spec.KillAsGroup = true
	spec.KillTree = true

	folders := s.Sandbox.Begin(spec, false)
	sink := &commandSink{exited: make(chan syscall.WaitStatus, 1)}
	cmd, err := s.buildAttached(ctx, c, folders)
	var spawned Child
	if err == nil {
		spawned, err = s.Spawner.Spawn(ctx, cmd, sink)
	}
	if err != nil {
		folders.End()
		return nil, err
	}
	return &Attached{
		child:   spawned.(*osChild),
		name:    spec.Namespec(),
		folders: folders,
		exited:  sink.exited,
		grace:   process.Seconds(AttachedGraceSecs),
		secrets: append(secretsIn(&cmd, spec), secret.FindPasswords(cmd.Env)...),
	}, nil
}

func (s *Shared) buildAttached(ctx context.Context, c AttachedCommand, folders *sandbox.Run) (Command, error) {
	spec := &c.Spec
	cmd := Command{
		Args:       c.Args,
		Dir:        spec.Directory,
		UID:        spec.UID,
		Umask:      spec.Umask,
		Limits:     spec.Limits,
		Resources:  spec.Resources,
		Owner:      spec.Namespec().String(),
		Await:      true,
		isOneOff:   true,
		isInSet:    c.IsInSet,
		admit:      s.admission(spec),
		attachment: &attachment{HasTerminal: c.HasTerminal, files: c.Files},
		Record: &leftover.Child{
			Group: spec.Group,
			Name:  spec.Name,
			Hook:  "run",
			UID:   spec.UID,
			Stop:  spec.StopRules(),
		},
	}
	if CheckFeature(ctx, s.Spawner, Memfd) == nil {
		cmd.attachment.Marker = spec.Name
	}
	ignore := func(string) {} // The starts of the program log the warnings about its env_files.
	err := s.completeCommand(ctx, &cmd, spec, folders, ignore, ignore, c.Env...)
	if err != nil {
		return Command{}, err
	}
	cmd.Path, err = lookup(resolveInApp(spec, c.Args[0], searchPath(cmd.Env, nil)))
	if err != nil {
		return Command{}, err
	}
	return cmd, context.Cause(ctx)
}

// setUp runs in ExecShim. It does nothing if a is nil.
func (a *attachment) setUp() error {
	if a == nil {
		return nil
	}
	if a.Marker != "" {
		_ = leftover.Mark(a.Marker) // Most descendants can also be found without the marker.
	}
	if !a.HasTerminal {
		return nil
	}
	if err := unix.IoctlSetInt(int(Stdin), unix.TIOCSCTTY, 0); err != nil {
		return newSetupError("the controlling terminal", err)
	}
	return nil
}

// PID returns the process ID of the command.
func (a *Attached) PID() int { return a.child.pid }

// Signal sends a signal to the command, unless it has exited. SIGINT and SIGQUIT go to its process group, as they do
// when a user presses their keys. Signal may be called during Wait.
func (a *Attached) Signal(sig syscall.Signal) {
	_ = a.child.Kill(sig, sig == syscall.SIGINT || sig == syscall.SIGQUIT)
}

// Wait waits until the command exits or ctx ends, and then ends the rest of the process tree. The error is the cause
// of ctx, or a *CommandError if the command could not be executed.
func (a *Attached) Wait(ctx context.Context) (status syscall.WaitStatus, err error) {
	defer a.folders.End()
	defer a.child.removeCgroup()
	select {
	case status = <-a.exited:
		if text := a.child.execError().text; text != "" {
			err = &CommandError{Kind: ErrNotExecutable, Text: text}
		}
	case <-ctx.Done():
		err = context.Cause(ctx)
		// The second test shows that the pid was not reused before the lookup.
		if leader, _, lives := leftover.Lookup(a.PID()); lives && a.child.system.reaper.IsTracked(a.PID()) {
			a.child.descendants = []leftover.Process{leader}
		}
	}
	a.terminateTree()
	_ = a.child.Kill(syscall.SIGKILL, true) // Without /proc, the tree is unknown, and only this signal arrives.
	gone := make(chan struct{})
	a.child.killTree(a.name.Group, a.name.Process, func() { close(gone) })
	<-gone
	return status, err
}

// terminateTree sends SIGTERM to the process tree, and waits for its end up to the grace period.
func (a *Attached) terminateTree() {
	c := a.child
	// The list is kept, because some descendants cannot be identified after their parents have exited.
	c.descendants = c.newTree(a.name.Group, a.name.Process).findRemaining()
	signalled := map[int]bool{}
	for _, p := range c.descendants {
		if !signalled[p.PID] {
			signalled[p.PID] = true
			p.Signal(syscall.SIGTERM)
			p.Signal(syscall.SIGCONT) // A suspended job handles signals only after it continues.
		}
	}
	deadline := time.After(a.grace)
	for _, p := range c.descendants {
		gone := make(chan struct{})
		c.system.watchForeign(p.PID, p.Started, func(syscall.WaitStatus) { close(gone) })
		select {
		case <-gone:
		case <-deadline:
			return
		}
	}
}
