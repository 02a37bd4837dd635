package child

import (
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// turnBudget is how many bytes of output the actor reads before it turns to other work. drainBudget is how many
// bytes it reads after the child has exited. That is more than a pipe holds, so output remains only if a
// grandchild keeps writing.
const (
	turnBudget  = 1 << 20
	drainBudget = 2 * deepSize
)

// session represents one child from its spawn until its last pipe is closed, and is the child's Sink. A session
// can outlive the child: if a grandchild holds stdout, the daemon keeps reading until the grandchild closes it
// or the process is started again.
type session struct {
	actor *Actor
	child Child
	pid   int
	// hasExited is set when the actor has handled the exit of the child.
	hasExited bool
	// isTreeKilled is set by KillSoon, after which the descendants get no time to stop either.
	isTreeKilled bool
	// sockets are the listening sockets to release when the child exits.
	sockets sockets

	stdin []byte
	// outputs is indexed by Stream. The entries for stdin and for closed streams are nil.
	outputs [3]*output

	// wasSuspended is set when the daemon has sent SIGSTOP or SIGTSTP, which the kernel may not have acted on
	// yet.
	wasSuspended atomic.Bool
	// exited is closed when the child has been reaped.
	exited chan struct{}
	// pendingIO has the bit 1<<Stream set for each ready stream, and exitBit set for an unhandled exit.
	pendingIO atomic.Uint32
	status    syscall.WaitStatus
	// exitedAt is when the child was reaped. Like status, it is set before exited is closed.
	exitedAt time.Time
}

const exitBit = 1 << 3

// newSession returns a session that reads all output streams except the discarded ones.
func newSession(a *Actor, spec *process.Spec, to logs, discard [3]bool) *session {
	s := &session{actor: a, exited: make(chan struct{})}
	for stream, log := range logSpecs(spec) {
		if !discard[stream] {
			s.outputs[stream] = newOutput(a, s, stream, to[stream], spec.Listener, log)
		}
	}
	return s
}

// Ready implements Sink.
func (s *session) Ready(stream Stream) { s.post(1 << stream) }

// Exited implements Sink.
func (s *session) Exited(status syscall.WaitStatus) {
	s.status = status
	s.exitedAt = time.Now()
	close(s.exited)
	s.post(exitBit)
}

func (s *session) post(bit uint32) {
	s.pendingIO.Or(bit)
	s.actor.mailbox.wake()
}

// handleIO processes the pending input, output and exits of the child, the parallel runs and the hook commands.
func (a *Actor) handleIO() {
	a.deliverOutbox()
	resumed := a.resumedStreams.Swap(0)
	// Parallel runs come first, so that a run that has exited is not promoted to replace the child.
	a.handleParallelIO(resumed)
	if s := a.session; s != nil {
		s.pendingIO.Or(resumed)
		ended := a.pumpRun(s)
		a.reportReadyLine()
		if ended {
			a.handleChildExit(s.status)
		} else if s.hasExited {
			a.closeIdleLogs()
		}
	}
	for _, h := range a.hooks {
		if h == nil || h.session == nil {
			continue
		}
		h.pendingIO.Or(resumed)
		if h.pump() {
			a.handleHookExit(h)
		}
	}
}

// hasUnhandledExit reports whether the child has exited and handleIO has not processed the exit yet.
func (s *session) hasUnhandledExit() bool { return s != nil && s.pendingIO.Load()&exitBit != 0 }

// pump writes buffered input to the child and reads its pending output. It reports whether the child has exited
// since the last call.
func (s *session) pump() (ended bool) {
	pending := s.pendingIO.Swap(0)
	if pending&(1<<Stdin) != 0 {
		s.flushStdin()
	}
	s.readStreams(pending)
	return pending&exitBit != 0
}

// readStreams reads each stream whose bit 1<<Stream is set, unless its log is busy. It reads stdout first, so that an
// error message is logged after the output that the child wrote before it.
func (s *session) readStreams(bits uint32) {
	if out := s.outputs[Stdout]; bits&(1<<Stderr) != 0 && out != nil && out.copier != nil {
		bits |= 1 << Stdout // The poller does not report a pipe that has a copier.
	}
	for _, stream := range []Stream{Stdout, Stderr} {
		if out := s.outputs[stream]; bits&(1<<stream) != 0 && out != nil && !out.log.isBusy() {
			s.readTurn(stream)
		}
	}
}

// readTurn reads up to about turnBudget bytes from a stream, and arranges for the rest to be read later. It starts a
// copier if the pipe is busy.
func (s *session) readTurn(stream Stream) {
	more := s.read(stream, turnBudget)
	if more {
		s.post(1 << stream)
	}
	if out := s.outputs[stream]; out != nil {
		out.startCopierIfBusy()
	}
}

// read processes about budget bytes at most from a stream, and reports whether more may be available.
func (s *session) read(stream Stream, budget int) (more bool) {
	out := s.outputs[stream]
	if out == nil {
		return false
	}
	more, err := s.child.Read(stream, budget, out.consume)
	if err != nil {
		out.stopCopier()
		out.end()
		s.child.Close(stream)
		s.outputs[stream] = nil
	}
	return more
}

// execErrorReporter is implemented by a Child that knows why it failed to execute its program. The result is
// zero if the exec succeeded or the reason is unknown.
type execErrorReporter interface{ execError() execFailure }

// finish cleans up after the child's exit: it closes stdin, reads the remaining output and releases the
// sockets. If the child failed to execute its program, finish returns the reason.
func (s *session) finish() (reason string) {
	if c, ok := s.child.(execErrorReporter); ok && s.status.ExitStatus() == exitNotSpawned {
		reason = c.execError().text
		if reason != "" {
			s.actor.cfg.Logger.Info("spawnerr: " + reason)
		}
	}
	if c, ok := s.child.(treeKiller); ok {
		c.removeCgroup()
	}
	s.hasExited = true
	s.stopCopiers()
	s.stdin = nil
	s.child.Close(Stdin)
	for _, stream := range []Stream{Stdout, Stderr} {
		if s.read(stream, drainBudget) {
			s.post(1 << stream)
		}
		if out := s.outputs[stream]; out != nil {
			// Any later output comes from a descendant, so it must not continue the child's last line.
			out.end()
		}
	}
	s.sockets.release()
	s.sockets = nil
	return reason
}

// cgroup returns the directory of the child's cgroup, or "" if it has none.
func (s *session) cgroup() string {
	if c, ok := s.child.(*osChild); ok {
		return c.cgroup
	}
	return ""
}

// isDrained reports whether both output streams are closed. It returns true for a nil session.
func (s *session) isDrained() bool {
	return s == nil || s.outputs[Stdout] == nil && s.outputs[Stderr] == nil
}

// close closes the remaining pipes and releases the sockets. It does nothing for a nil session.
func (s *session) close() {
	if s == nil {
		return
	}
	s.stopCopiers()
	for _, out := range s.outputs {
		// A stream is still open here if a grandchild holds the pipe.
		if out != nil {
			out.flushLine()
		}
	}
	if s.child != nil {
		for _, stream := range []Stream{Stdin, Stdout, Stderr} {
			s.child.Close(stream)
		}
	}
	s.sockets.release()
	s.sockets = nil
}
