package child

import "github.com/supvisors/supvisors/internal/process"

// maxPending is how much is kept for a child that does not read its stdin, in bytes.
const maxPending = 4 << 20

func (a *Actor) writeStdin(data []byte) error {
	if a.machine.PID() == 0 || a.machine.State() == process.Stopping {
		return process.ErrNotRunning
	}
	s := a.session
	if len(s.stdin) > 0 {
		if len(s.stdin)+len(data) > maxPending {
			return ErrStdinFull
		}
		s.stdin = append(s.stdin, data...)
		return nil
	}
	n, err := s.child.Write(data)
	if err != nil {
		s.child.Close(Stdin)
		if a.machine.Spec().HasNullStdin() {
			return ErrNullStdin
		}
		return ErrNoStdin
	}
	s.stdin = append(s.stdin, data[n:]...)
	return nil
}

// flush goes on with what the child has not taken yet. What cannot be delivered any more is dropped: the call that sent it
// has long been answered.
func (s *session) flush() {
	if len(s.stdin) == 0 {
		return
	}
	n, err := s.child.Write(s.stdin)
	if err != nil {
		s.child.Close(Stdin)
		n = len(s.stdin)
	}
	s.stdin = s.stdin[n:]
	if len(s.stdin) == 0 {
		s.stdin = nil
	}
}

// message is data for the stdin of one child.
type message struct {
	pid    int
	data   []byte
	failed func(error)
	before *message // that waits too
}

// Send is WriteStdin for callers that must not wait, such as Hooks. The data is meant for the child of that pid, and for no later one. An error is told to
// failed, by the actor. What Hooks.Raw sends is written before the log is, so that the child can answer meanwhile.
func (a *Actor) Send(pid int, data []byte, failed func(error)) {
	m := &message{pid: pid, data: data, failed: failed, before: a.outbox.Load()}
	for !a.outbox.CompareAndSwap(m.before, m) {
		m.before = a.outbox.Load()
	}
	a.mailbox.wake()
}

// deliver writes what was sent.
func (a *Actor) deliver() {
	if a.outbox.Load() != nil {
		a.write(a.outbox.Swap(nil))
	}
}

func (a *Actor) write(m *message) {
	if m.before != nil {
		a.write(m.before)
	}
	err := process.ErrNotRunning
	if a.machine.PID() == m.pid {
		err = a.writeStdin(m.data)
	}
	if err != nil {
		m.failed(err)
	}
}
