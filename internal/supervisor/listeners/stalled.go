package listeners

import (
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// A listener is stalled if events wait while it has made no progress for stallTimeout. The shorter timeout applies if
// it has never been READY, or if the buffer is full, so that events get lost.
const stallTimeout, shortStallTimeout = time.Minute, 10 * time.Second

// A Stall describes a RUNNING event listener that gets no more events.
type Stall struct {
	Name  process.Namespec
	Cause StallCause
	// Since is the time of the listener's last progress.
	Since time.Time
}

// A StallCause says why a listener gets no more events.
type StallCause int

// These are the causes of a stall. Only a restart of the listener ends the first two.
const (
	StallBrokenProtocol StallCause = iota + 1 // The listener has written something that the protocol forbids.
	StallClosedInput                          // The listener has closed its stdin.
	StallNotReady                             // The listener has not sent READY.
	StallNoResult                             // The listener has not responded to its last event.
	StallRejecting                            // The listener keeps rejecting events.
)

// FindStalls returns the listeners that run, but get no more events.
func (p *Pool) FindStalls(now time.Time) (found []Stall) {
	p.mu.Lock()
	defer p.mu.Unlock()
	d := &p.dispatcher
	for _, m := range d.members {
		if cause, isStalled := d.diagnoseStall(m, now); isStalled {
			name := process.Namespec{Group: d.pool, Process: m.name}
			found = append(found, Stall{Name: name, Cause: cause, Since: m.progressAt})
		}
	}
	return found
}

func (d *dispatcher) diagnoseStall(m *Member, now time.Time) (cause StallCause, isStalled bool) {
	timeout := stallTimeout
	if !m.wasReady || d.isFull() {
		timeout = shortStallTimeout
	}
	switch {
	case m.pid == 0, d.paused:
		return 0, false
	case m.protocol.State() == event.ListenerUnknown:
		return StallBrokenProtocol, true
	case m.writeFailed:
		return StallClosedInput, true
	case d.buffer.len() == 0, now.Sub(m.progressAt) < timeout:
		return 0, false
	case m.rejections > 1:
		return StallRejecting, true
	case m.inFlight != nil:
		return StallNoResult, true
	}
	return StallNotReady, true
}
