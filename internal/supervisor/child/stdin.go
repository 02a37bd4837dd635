package child

import "github.com/supvisors/supvisors/internal/process"

// maxPending is how many bytes of input are buffered for a child that does not read its stdin.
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

// flushStdin writes buffered input to the child. It drops input that cannot be delivered, because the call that
// sent it has already returned.
func (s *session) flushStdin() {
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

// stdinMessage is data that Send has queued for the stdin of one child.
type stdinMessage struct {
	pid    int
	data   []byte
	failed func(error)
	// previous is the message that was queued before this one, or nil.
	previous *stdinMessage
}

// Send is like WriteStdin, but does not block, so Hooks may call it. The data goes only to the child with the
// given pid. On an error, the actor calls failed. Data sent from Hooks.Raw is written before the log is, so the
// child can respond while the log is being written.
func (a *Actor) Send(pid int, data []byte, failed func(error)) {
	m := &stdinMessage{pid: pid, data: data, failed: failed, previous: a.outbox.Load()}
	for !a.outbox.CompareAndSwap(m.previous, m) {
		m.previous = a.outbox.Load()
	}
	a.mailbox.wake()
}

// deliverOutbox writes the messages that Send has queued to the child's stdin, oldest first.
func (a *Actor) deliverOutbox() {
	if a.outbox.Load() != nil {
		a.writeMessages(a.outbox.Swap(nil))
	}
}

func (a *Actor) writeMessages(m *stdinMessage) {
	if m.previous != nil {
		a.writeMessages(m.previous)
	}
	err := process.ErrNotRunning
	if a.machine.PID() == m.pid {
		err = a.writeStdin(m.data)
	}
	if err != nil {
		m.failed(err)
	}
}
