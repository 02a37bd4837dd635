package child

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

// Saved is a frozen actor. It can be written down as JSON and is taken up again by New in another image of the daemon, which
// was exec'ed in place and so has the same children and descriptors.
type Saved struct {
	Memory      process.Memory      `json:"memory"`
	Autorestart process.Autorestart `json:"autorestart"` // in force, which may differ from the configuration
	Counts      Counts              `json:"counts"`
	Child       *SavedChild         `json:"child,omitempty"`
	Stdin       []byte              `json:"stdin,omitempty"` // not yet taken by the child
	Outputs     [3]*SavedCapture    `json:"outputs"`
	Rest        *SavedGroup         `json:"rest,omitempty"`
	Hooks       []SavedHook         `json:"hooks,omitempty"`
	Notify      *SavedNotify        `json:"notify,omitempty"`
	Lines       *[3][]byte          `json:"lines,omitempty"` // unfinished ones, of a log check that goes on
	Begun       *[3]SavedLine       `json:"begun,omitempty"` // unfinished ones, for logs that get whole lines
	Tail        *SavedTail          `json:"tail,omitempty"`
	Parallel    []SavedParallel     `json:"parallel,omitempty"`
}

// SavedHook is a command that runs around the process.
type SavedHook struct {
	Hook  process.Hook  `json:"hook"`
	Child SavedChild    `json:"child"`
	End   time.Time     `json:"end"` // when it is killed
	Begun *[3]SavedLine `json:"begun,omitempty"`
}

// SavedGroup is what is left of the process group of a child that has ended, with killasgroup.
type SavedGroup struct {
	Leader   int                `json:"leader"`
	Status   syscall.WaitStatus `json:"status"`
	Stopping bool               `json:"stopping"`
	Tree     bool               `json:"tree,omitempty"` // with kill_tree, what has left the group as well
}

// SavedCapture is the capture mode of a stream amid a captured text.
type SavedCapture struct {
	In   bool   `json:"in"`
	Held []byte `json:"held,omitempty"`
	Text []byte `json:"text,omitempty"`
}

// Freeze stops the actor for good, as Close does, but keeps the child and the pipes as they are and returns all there is to know about them. What happens
// to the child from now on waits for the actor that takes it up. The System must have ended before (Close, and Run has returned), or it would reap children
// whose ends no actor receives. The way to another image of the daemon is: end the System, freeze all actors, KeepOpen, exec; there, or here when the exec
// fails, make a new System, make the actors with New, and only then call System.Run.
func (a *Actor) Freeze(ctx context.Context) (Saved, error) {
	var saved Saved
	err := a.ask(ctx, func() error {
		a.service() // what has been told already would be lost
		for a.parallel.launch != nil {
			a.failParallelLaunch("an upgrade has cancelled its start")
			a.service() // The start has held exits back.
		}
		a.awaitHooks()
		a.callOff() // the next image begins the start anew
		a.cancelClaim()
		a.frozen = true
		saved.Memory, saved.Autorestart, saved.Counts = a.machine.Save(
			time.Now()), a.machine.Spec().Autorestart, a.Counts()
		if s := a.session; s != nil && !(s.gone && s.done()) {
			s.save(&saved)
		}
		if r := a.rest; r != nil {
			saved.Rest = &SavedGroup{Leader: r.leader, Status: r.status, Stopping: r.stopping, Tree: r.tree}
		}
		for kind, h := range a.hooks {
			if h != nil && h.session == nil {
				a.killHook(process.Hook(kind)) // the next image runs it, or tells that it has failed
			} else if h != nil {
				saved.Hooks = append(saved.Hooks, SavedHook{
					Hook:  process.Hook(kind),
					Child: h.child.Save(),
					End:   time.Now().Round(0).Add(time.Until(h.end)),
					Begun: h.begun(),
				})
				h.timer.Stop()
			}
		}
		if n := a.notify; n != nil {
			n.poller.remove(n.fd)
			saved.Notify = &SavedNotify{FD: n.fd, Name: n.name, Watchdog: n.watchdog}
		}
		if a.lines != nil {
			saved.Lines = &a.lines.lines
		}
		saved.Tail, saved.Parallel = a.tail.save(), a.freezeParallel()
		a.session, a.rest, a.notify, a.hooks = nil, nil, nil, [process.HookKinds]*hook{} // shut must not close their pipes, nor kill
		a.Close()
		return nil
	})
	return saved, err
}

func (s *session) save(saved *Saved) {
	child := s.child.Save()
	if s.gone || s.actor.rest != nil {
		child.PID = 0
	}
	saved.Child, saved.Stdin, saved.Begun = &child, s.stdin, s.begun()
	for stream, out := range s.outputs {
		if out != nil && out.capture != nil {
			saved.Outputs[stream] = &SavedCapture{In: out.capture.in, Held: out.capture.held, Text: out.capture.text}
		}
	}
}

// begun returns the lines that have no end yet, nil for none.
func (s *session) begun() (all *[3]SavedLine) {
	for stream, out := range s.outputs {
		if out != nil && out.lines != nil && len(out.lines.begun.Text) > 0 {
			if all == nil {
				all = &[3]SavedLine{}
			}
			all[stream] = out.lines.begun
		}
	}
	return all
}

// resume goes on with lines that had no end.
func (s *session) resume(begun *[3]SavedLine) {
	for stream, out := range s.outputs {
		if begun != nil && out != nil && out.lines != nil {
			out.lines.begun = begun[stream]
		}
	}
}

// KeepOpen lets the pipes of frozen actors survive the exec of the next image. No child may be spawned between KeepOpen and
// the exec: it would inherit them.
func KeepOpen(all []Saved) error {
	var failed []error
	for _, saved := range all {
		for _, fd := range saved.descriptors() {
			if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFD, 0); err != nil {
				failed = append(failed, fmt.Errorf("keep descriptor %d open: %w", fd, err))
			}
		}
	}
	return errors.Join(failed...)
}

// descriptors returns all that must stay open.
func (s *Saved) descriptors() (fds []int) {
	if s.Child != nil {
		fds = append(fds, s.Child.FDs[:]...)
	}
	for _, h := range s.Hooks {
		fds = append(fds, h.Child.FDs[:]...)
	}
	for _, run := range s.Parallel {
		fds = append(fds, run.Child.FDs[:]...)
	}
	if s.Notify != nil {
		fds = append(fds, s.Notify.FD)
	}
	return slices.DeleteFunc(fds, func(fd int) bool { return fd < 0 })
}

// takeUp continues a frozen actor, before Begin.
func (a *Actor) takeUp(saved *Saved) error {
	spec := a.cfg.Spec
	a.machine = process.Restore(spec, saved.Memory, time.Now())
	a.counted.resume(saved.Counts)
	a.inheritLease()
	if !a.machine.State().IsStopped() || saved.Hooks != nil {
		a.beginRun(true)
		a.spawned = a.machine.PID() != 0 || a.machine.State() != process.Starting
	}
	if saved.Tail != nil {
		a.tail = saved.Tail.restore()
	}
	if saved.Child != nil {
		var discard [3]bool // nothing: what a former configuration wanted must be read, or the child would wait
		var err error
		a.logs, err = a.openLogs(spec, func(string) {})
		if err != nil && saved.Memory.Left == nil {
			return fmt.Errorf("take up %s: %w", spec.Name, err)
		} else if err != nil { // the daemon starts all the same
			a.cfg.Logger.Warn("output of '"+spec.Name+"' is not taken up", "error", err)
			discard = [3]bool{true, true, true}
		}
		s := newSession(a, spec, a.logs, discard)
		s.pid = saved.Child.PID
		s.gone = saved.Child.PID == 0
		s.stdin = saved.Stdin
		for stream, capture := range saved.Outputs {
			if out := s.outputs[stream]; capture != nil && out != nil && out.capture != nil {
				out.capture.in = capture.In
				out.capture.held = capture.Held
				out.capture.text = capture.Text
			}
		}
		s.resume(saved.Begun)
		child, err := a.cfg.Spawner.Adopt(*saved.Child, s)
		if err != nil {
			a.closeLogs()
			return fmt.Errorf("take up %s: %w", spec.Name, err)
		}
		s.child, a.session = child, s
		if !s.gone {
			a.living.Store(s)
		}
		if saved.Memory.Left != nil {
			s.closeUnread()
		}
		if !s.gone {
			s.sockets = a.sockets(spec)
		}
	}
	if r := saved.Rest; r != nil {
		if !r.Tree {
			a.watchSurvivors(r.Leader, r.Status, r.Stopping)
		}
		if a.rest == nil && r.Stopping {
			a.mailbox.post(func() error { a.endTree(r.Status); return nil })
		}
	}
	if err := errors.Join(a.takeUpParallel(saved.Parallel), a.takeUpAround(saved)); err != nil {
		return fmt.Errorf("take up %s: %w", spec.Name, err)
	}
	if held := a.machine.Addresses(); held != nil {
		a.cfg.Addresses.Resume(a, held)
	}
	for _, e := range a.machine.Resume() {
		if _, ok := e.(process.SetTimer); !ok { // a start that was under way begins anew, when others can see it
			a.mailbox.post(func() error {
				a.perform(e)
				return a.step(process.TimerFired{})
			})
			continue
		}
		a.perform(e)
	}
	a.tend()
	return nil
}

// closeUnread closes the output of which nothing becomes any more: a pipe that nobody reads holds up who writes.
func (s *session) closeUnread() {
	for _, stream := range []Stream{Stdout, Stderr} {
		if s.outputs[stream] == nil {
			s.child.Close(stream)
		}
	}
}

// takeUpAround continues what is around the child: commands, and what it says of itself.
func (a *Actor) takeUpAround(saved *Saved) (err error) {
	for _, s := range saved.Hooks {
		h := &hook{kind: s.Hook, end: s.End}
		if !a.logging() {
			a.logs, err = a.openLogs(a.cfg.Spec, func(string) {})
			if err != nil {
				return err
			}
		}
		h.session = newHookSession(a, a.cfg.Spec, a.logs, [3]bool{})
		h.pid = s.Child.PID
		h.resume(s.Begun)
		h.child, err = a.cfg.Spawner.Adopt(s.Child, h.session)
		if err != nil {
			return err
		}
		a.watchHook(h)
	}
	for kind, runs := range saved.Memory.Commands {
		if hook := process.Hook(kind); runs && a.hooks[hook] == nil {
			a.mailbox.post(func() error {
				if hook == process.PreStart { // else the start would fail
					a.perform(process.RunHook{Hook: hook})
					return a.step(process.TimerFired{})
				}
				if info := a.machine.Info(); hook == process.PostStop { // it runs after every end
					expected := info.Expected || info.State == process.Stopped
					a.perform(process.RunHook{Hook: hook, Status: info.ShellStatus, Expected: expected})
					return a.step(process.TimerFired{})
				}
				return a.step(process.HookEnded{Hook: hook, Err: "its start was called off by an upgrade"})
			})
		}
	}
	if n, able := a.cfg.Spawner.(notifier); able && saved.Notify != nil {
		a.notify, err = n.adoptNotify(*saved.Notify, a.noticed)
		if err != nil {
			return err
		}
	}
	if saved.Lines != nil {
		a.lines = newLineCheck(a.cfg.Spec.Ready)
		if a.lines != nil {
			a.lines.lines = *saved.Lines
		}
	}
	return nil
}
