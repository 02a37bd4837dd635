package child

import (
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Amounts of output that are read in one go before the actor looks at its other work, and after the end of the child. The
// latter is more than a pipe holds, so that only a grandchild that goes on writing has something left for later.
const (
	turnBudget  = 1 << 20
	drainBudget = 2 << 20
)

// session is one child from its spawn until its last descriptor is closed, which may be after its exit: a grandchild that
// holds its stdout is read on until it ends or the process is started again. It is the Sink of the child.
type session struct {
	actor   *Actor
	child   Child
	pid     int
	gone    bool    // the child has exited
	sockets sockets // to be released

	stdin   []byte
	outputs [3]*output // by Stream; nil for stdin and for streams that are closed

	halted atomic.Bool   // a user has suspended the child, which its state may not show yet
	exited chan struct{} // closed when the child has exited
	news   atomic.Uint32 // bits 1<<Stream and exitBit: what the actor has to look at
	status syscall.WaitStatus
	// exitedAt is when the child was reaped. Like status, it is set before exited is closed.
	exitedAt time.Time
}

const exitBit = 1 << 3

// newSession prepares a session in which all streams are read but the discarded ones.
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
	s.news.Or(bit)
	s.actor.mailbox.wake()
}

// service looks at everything that happened to the child and the commands around it since the last time.
func (a *Actor) service() {
	a.deliver()
	room := a.room.Swap(0)
	a.serviceParallel(room) // first, so that no run that has ended takes the place of the child
	if s := a.session; s != nil {
		s.news.Or(room)
		ended := a.pumpRun(s)
		a.lookForReady()
		if ended {
			a.exited(s.status)
		} else if s.gone {
			a.closeIdleLogs()
		}
	}
	for _, h := range a.hooks {
		if h == nil || h.session == nil {
			continue
		}
		h.news.Or(room)
		if h.pump() {
			a.hookEnded(h)
		}
	}
}

// hasUnseenExit reports whether the child has exited, and service has not handled that yet.
func (s *session) hasUnseenExit() bool { return s != nil && s.news.Load()&exitBit != 0 }

// pump takes what the child has written, and lets it know what there is for it. It reports whether the child has ended since the last time.
func (s *session) pump() (ended bool) {
	news := s.news.Swap(0)
	if news&(1<<Stdin) != 0 {
		s.flush()
	}
	for _, stream := range []Stream{Stdout, Stderr} {
		if out := s.outputs[stream]; news&(1<<stream) != 0 && out != nil && !out.log.busy() &&
			s.read(stream, turnBudget) {
			s.post(1 << stream)
		}
	}
	return news&exitBit != 0
}

// read takes what there is on a stream and reports whether there may be more.
func (s *session) read(stream Stream, budget int) (more bool) {
	out := s.outputs[stream]
	if out == nil {
		return false
	}
	more, err := s.child.Read(stream, budget, out.take)
	if err != nil {
		out.end()
		s.child.Close(stream)
		s.outputs[stream] = nil
	}
	return more
}

// refuser is a Child that knows why it never became its program; "" when it did, or nobody knows.
type refuser interface{ refusal() string }

// ended is the exit of the child: its last words are read, its stdin is closed. It returns why the child never became its program, if it did not.
func (s *session) ended() (why string) {
	if c, ok := s.child.(refuser); ok && s.status.ExitStatus() == exitNotSpawned {
		why = c.refusal()
		if why != "" {
			s.actor.cfg.Logger.Info("spawnerr: " + why)
		}
	}
	if c, ok := s.child.(treeEnder); ok {
		c.leaveCgroup()
	}
	s.gone = true
	s.stdin = nil
	s.child.Close(Stdin)
	for _, stream := range []Stream{Stdout, Stderr} {
		if s.read(stream, drainBudget) {
			s.post(1 << stream)
		}
		if out := s.outputs[stream]; out != nil {
			out.end() // whoever writes now is another
		}
	}
	s.sockets.release()
	s.sockets = nil
	return why
}

// cgroup returns the folder of the cgroup of the child, "" for none.
func (s *session) cgroup() string {
	if c, ok := s.child.(*osChild); ok {
		return c.cgroup
	}
	return ""
}

// done reports whether nothing more can be read.
func (s *session) done() bool {
	return s == nil || s.outputs[Stdout] == nil && s.outputs[Stderr] == nil
}

// close gives up what is left of the session.
func (s *session) close() {
	if s == nil {
		return
	}
	for _, out := range s.outputs {
		if out != nil { // of a grandchild
			out.endLine()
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
