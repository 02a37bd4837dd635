package child

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Saved is the state of a frozen actor. During an in-place upgrade it is encoded as JSON and passed to New in
// the new binary, which has inherited the same children and descriptors.
type Saved struct {
	Memory process.Snapshot `json:"memory"`
	// Autorestart is the policy in effect, which may differ from the configuration file.
	Autorestart process.Autorestart `json:"autorestart"`
	Counts      Counts              `json:"counts"`
	Child       *SavedChild         `json:"child,omitempty"`
	// Stdin is the buffered input that has not yet been written to the child.
	Stdin   []byte           `json:"stdin,omitempty"`
	Outputs [3]*SavedCapture `json:"outputs"`
	Rest    *SavedGroup      `json:"rest,omitempty"`
	Hooks   []SavedHook      `json:"hooks,omitempty"`
	Notify  *SavedNotify     `json:"notify,omitempty"`
	// Lines holds the incomplete lines of a pending log-based ready_check.
	Lines *[3][]byte `json:"lines,omitempty"`
	// PartialLines holds the incomplete lines of logs that are written line by line.
	PartialLines *[3]SavedLine   `json:"begun,omitempty"`
	Tail         *SavedTail      `json:"tail,omitempty"`
	Parallel     []SavedParallel `json:"parallel,omitempty"`
}

// SavedHook is the saved state of a running hook command, such as pre_stop.
type SavedHook struct {
	Hook  process.Hook `json:"hook"`
	Child SavedChild   `json:"child"`
	// End is the deadline at which the command is killed.
	End          time.Time     `json:"end"`
	PartialLines *[3]SavedLine `json:"begun,omitempty"`
}

// SavedGroup describes a child that has exited, and the process group or tree that has outlived it.
type SavedGroup struct {
	Leader   int                `json:"leader"`
	Status   syscall.WaitStatus `json:"status"`
	Stopping bool               `json:"stopping"`
	// Tree is set if the stop also covers descendants that have left the process group.
	Tree bool `json:"tree,omitempty"`
	// Descendants lists the known descendants of the child. IsSignaled is set once they have the stop signal.
	Descendants []leftover.Process `json:"descendants,omitempty"`
	IsSignaled  bool               `json:"signaled,omitempty"`
}

// SavedCapture is the saved state of a stream's parser for PROCESS_COMMUNICATION tokens.
type SavedCapture struct {
	In   bool   `json:"in"`
	Held []byte `json:"held,omitempty"`
	Text []byte `json:"text,omitempty"`
}

// Freeze shuts the actor down like Close, but leaves the child and its pipes untouched and returns their state.
// Later output and the exit of the child are handled by the actor that is restored from that state. The System
// must be suspended and its Run must have returned, or it would reap children whose exits no actor receives.
//
// An in-place upgrade stops the System, freezes all actors, calls KeepOpen, and executes the new binary. The
// new binary, or the old one if the exec fails, creates a System, restores the actors with New, and only then
// calls System.Run.
func (a *Actor) Freeze(ctx context.Context) (Saved, error) {
	var saved Saved
	err := a.call(ctx, func() error {
		// Exits and output that have already been signalled to this actor would otherwise be lost.
		a.handleIO()
		for a.parallel.launch != nil {
			a.finishLaunch(a.parallel.launch, a.installParallel)
			a.failParallelLaunch("an upgrade has cancelled its start")
			a.handleIO() // Exits were deferred while the run was starting.
		}
		for a.finishLaunch(a.launching, a.installLaunch) {
			a.handleIO() // The new child may have been reaped already, which can begin another start.
		}
		a.awaitHooks()
		// The upgraded daemon repeats a start that is still in progress.
		a.cancelLaunch()
		a.cancelAddressWork()
		a.frozen = true
		saved.Memory = a.machine.Save(time.Now())
		saved.Autorestart = a.machine.Spec().Autorestart
		saved.Counts = a.Counts()
		if s := a.session; s != nil && (!s.hasExited || !s.isDrained() || a.survivors != nil && a.survivors.stopping) {
			s.save(&saved)
		}
		if r := a.survivors; r != nil {
			saved.Rest = r.freeze()
		}
		for kind, h := range a.hooks {
			if h != nil && h.session == nil {
				// The upgraded daemon runs the hook again or reports it as failed.
				a.killHook(process.Hook(kind))
			} else if h != nil {
				saved.Hooks = append(saved.Hooks, SavedHook{
					Hook:         process.Hook(kind),
					Child:        h.child.Save(),
					End:          time.Now().Round(0).Add(time.Until(h.deadline)),
					PartialLines: h.partialLines(),
				})
				h.timer.Stop()
			}
		}
		if n := a.notify; n != nil {
			n.poller.remove(n.fd)
			saved.Notify = &SavedNotify{FD: n.fd, Name: n.name, Watchdog: n.watchdog}
		}
		if a.lineCheck != nil {
			saved.Lines = &a.lineCheck.lines
		}
		saved.Tail = a.tail.save()
		saved.Parallel = a.freezeParallel()
		// Clearing these fields keeps shutdown from closing the pipes and killing the processes.
		a.session = nil
		a.survivors = nil
		a.notify = nil
		a.hooks = [process.HookKinds]*hook{}
		a.Close()
		return nil
	})
	return saved, err
}

func (s *session) save(saved *Saved) {
	s.stopCopiers()
	child := s.child.Save()
	if s.hasExited || s.actor.survivors != nil {
		child.PID = 0
	}
	saved.Child = &child
	saved.Stdin = s.stdin
	saved.PartialLines = s.partialLines()
	for stream, out := range s.outputs {
		if out != nil && out.capture != nil {
			saved.Outputs[stream] = &SavedCapture{
				In:   out.capture.isCapturing,
				Held: out.capture.held,
				Text: out.capture.text,
			}
		}
	}
}

// partialLines returns the incomplete output line of each stream, or nil if there are none.
func (s *session) partialLines() (all *[3]SavedLine) {
	for stream, out := range s.outputs {
		if out != nil && out.lines != nil && len(out.lines.partial.Text) > 0 {
			if all == nil {
				all = &[3]SavedLine{}
			}
			all[stream] = out.lines.partial
		}
	}
	return all
}

// restorePartialLines restores the incomplete output lines that partialLines returned.
func (s *session) restorePartialLines(begun *[3]SavedLine) {
	for stream, out := range s.outputs {
		if begun != nil && out != nil && out.lines != nil {
			out.lines.partial = begun[stream]
		}
	}
}

// KeepOpen clears the close-on-exec flag of the frozen actors' descriptors, so that they survive an in-place
// upgrade. No child may be spawned between KeepOpen and the exec, because it would inherit them.
func KeepOpen(all []Saved) error {
	var failed []error
	for _, saved := range all {
		for _, fd := range saved.descriptors() {
			if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFD, 0); err != nil {
				failed = append(failed, fmt.Errorf("cannot keep file descriptor %d open for the upgrade: %w", fd, err))
			}
		}
	}
	return errors.Join(failed...)
}

// descriptors returns the file descriptors that must stay open across the upgrade.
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

// recoverEnvironment finds the passwords of an adopted child again, so that the tail can mask them. The previous daemon
// has not handed them over if it has crashed, or if its release is older than 0.7.
func (a *Actor) recoverEnvironment(saved *Saved) {
	spec := a.cfg.Spec
	a.tail.environment = buildEnvironment(a.cfg.Env, spec, nil, nil)
	_, isReal := a.cfg.Spawner.(*System)
	if !isReal || len(spec.EnvFiles) == 0 || saved.Child == nil || saved.Child.PID == 0 {
		return
	}
	// The files may have changed since the start, so the values come from the child. That read can block.
	path := fmt.Sprintf("/proc/%d/environ", saved.Child.PID)
	go func() {
		text, _ := os.ReadFile(path) // After an error, only the configured passwords are masked.
		passwords := secret.FindPasswords(strings.Split(string(text), "\x00"))
		a.mailbox.post(func() error {
			a.tail.Secrets = append(a.tail.Secrets, passwords...)
			return nil
		})
	}()
}

// restore loads the state of a frozen actor. It runs before Begin.
func (a *Actor) restore(saved *Saved) error {
	spec := a.cfg.Spec
	a.machine = process.Restore(spec, saved.Memory, time.Now())
	a.counters.restore(saved.Counts)
	a.inheritLease()
	if !a.machine.State().IsStopped() || saved.Hooks != nil {
		a.beginRun(true)
		a.spawned = a.machine.PID() != 0 || a.machine.State() != process.Starting
	}
	if saved.Tail != nil {
		a.tail = saved.Tail.restore()
	}
	a.recoverEnvironment(saved)
	if saved.Child != nil {
		// No stream is discarded. The child blocks unless the pipes from its earlier configuration are read.
		var discard [3]bool
		var err error
		a.logs, err = a.openLogs(spec, func(string) {})
		if err != nil && saved.Memory.AdoptedRules == nil {
			return fmt.Errorf("take over %s: %w", spec.Name, err)
		} else if err != nil {
			// A log error must not prevent the daemon from starting after a crash.
			a.cfg.Logger.Warn("output of '"+spec.Name+"' cannot be logged, and is discarded", "error", err)
			discard = [3]bool{true, true, true}
		}
		s := newSession(a, spec, a.logs, discard)
		s.pid = saved.Child.PID
		s.hasExited = saved.Child.PID == 0
		s.stdin = saved.Stdin
		for stream, capture := range saved.Outputs {
			if out := s.outputs[stream]; capture != nil && out != nil && out.capture != nil {
				out.capture.isCapturing = capture.In
				out.capture.held = capture.Held
				out.capture.text = capture.Text
			}
		}
		s.restorePartialLines(saved.PartialLines)
		child, err := a.adopt(*saved.Child, s)
		if err != nil {
			a.closeLogs()
			return fmt.Errorf("take over %s: %w", spec.Name, err)
		}
		s.child, a.session = child, s
		if !s.hasExited {
			a.sharedSession.Store(s)
		}
		if saved.Memory.AdoptedRules != nil {
			s.closeUnread()
		}
		if !s.hasExited {
			s.sockets = a.socketsFor(spec)
		}
	}
	if r := saved.Rest; r != nil && r.Stopping && a.stopsTree(a.session, r.Leader) {
		a.mailbox.post(func() error { a.stopTreeAndReportExit(*r); return nil })
	} else if r != nil {
		if !r.Tree {
			a.watchSurvivors(r.Leader, r.Status, r.Stopping)
		}
		if a.survivors == nil && r.Stopping {
			a.mailbox.post(func() error { a.killTreeAndReportExit(r.Status); return nil })
		}
	}
	if err := errors.Join(a.restoreParallel(saved.Parallel), a.restoreAuxiliary(saved)); err != nil {
		return fmt.Errorf("take over %s: %w", spec.Name, err)
	}
	if held := a.machine.Addresses(); held != nil {
		a.cfg.Addresses.Resume(a, held)
	}
	for _, e := range a.machine.Resume() {
		// Effects other than timers, such as an interrupted start, are deferred until Begin has been called.
		if _, ok := e.(process.SetTimer); !ok {
			a.mailbox.post(func() error {
				a.perform(e)
				return a.step(process.TimerFired{})
			})
			continue
		}
		a.perform(e)
	}
	a.updateChecks()
	if a.machine.AwaitsRequests() || a.isAtGate() {
		a.postEvent(process.TimerFired{}) // Any step after Begin resumes these waits.
	}
	return nil
}

// closeUnread closes the output pipes that the daemon no longer reads, because a full pipe would block the
// child.
func (s *session) closeUnread() {
	for _, stream := range []Stream{Stdout, Stderr} {
		if s.outputs[stream] == nil {
			s.child.Close(stream)
		}
	}
}

// restoreAuxiliary restores the hook commands, the sd_notify socket and the log-based ready_check.
func (a *Actor) restoreAuxiliary(saved *Saved) (err error) {
	for _, s := range saved.Hooks {
		h := &hook{kind: s.Hook, deadline: s.End}
		if !a.areLogsOpen() {
			a.logs, err = a.openLogs(a.cfg.Spec, func(string) {})
			if err != nil {
				return err
			}
		}
		h.session = newHookSession(a, a.cfg.Spec, a.logs, [3]bool{})
		h.pid = s.Child.PID
		h.restorePartialLines(s.PartialLines)
		h.child, err = a.adopt(s.Child, h.session)
		if err != nil {
			return err
		}
		a.watchHook(h)
	}
	for kind, runs := range saved.Memory.RunningHooks {
		if hook := process.Hook(kind); runs && a.hooks[hook] == nil {
			a.mailbox.post(func() error {
				// An interrupted pre_start is run again, because reporting it as failed would fail the start.
				if hook == process.PreStart {
					a.perform(process.RunHook{Hook: hook})
					return a.step(process.TimerFired{})
				}
				// An interrupted post_stop is run again, because it must run after every exit.
				if info := a.machine.Info(); hook == process.PostStop {
					expected := info.Expected || info.State == process.Stopped
					a.perform(process.RunHook{Hook: hook, Status: info.ShellStatus, Expected: expected})
					return a.step(process.TimerFired{})
				}
				return a.step(process.HookEnded{Hook: hook, Err: "its start was cancelled by an upgrade"})
			})
		}
	}
	if n, able := a.cfg.Spawner.(notifier); able && saved.Notify != nil {
		a.notify, err = n.adoptNotify(*saved.Notify, a.scheduleNotifyRead)
		if err != nil {
			return err
		}
	}
	if saved.Lines != nil {
		a.lineCheck = newLineCheck(a.cfg.Spec.Ready)
		if a.lineCheck != nil {
			a.lineCheck.lines = *saved.Lines
		}
	}
	return nil
}
