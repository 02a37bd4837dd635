package listeners

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// dispatcher assigns events to the event listeners of one pool, following Supervisor's rules. Events are sent
// in order, each to the first listener that is RUNNING and READY. An event that was not processed returns to
// the front of the buffer. A full buffer drops its oldest event. Unlike in Supervisor, a listener that rejects
// events twice in a row gets the next event only after a backoff.
//
// A dispatcher never blocks. It is not safe for concurrent use; Pool.mu guards it.
type dispatcher struct {
	server, pool string
	size         int // size is the option buffer_size. It applies unless hasLongBuffer is true.
	log          *slog.Logger
	// results receives the text of each result if the pool has a result handler that prints (see
	// event.NewRelay). It is nil for an ordinary pool, whose results only acknowledge events.
	results func(text string)
	// after schedules a call of wake once the pause has elapsed.
	after func(pause time.Duration, wake func())

	members []*Member
	buffer  backlog
	// serial is the pool serial number of the next event.
	serial uint64
	// missed counts the events that the bus dropped before they reached the pool.
	missed   uint64
	overflow overflowLimiter
	// paused stops the delivery of events while the daemon prepares an in-place upgrade.
	paused bool

	// These fields are atomic, so that status queries can read them without a lock.
	hasLongBuffer atomic.Bool   // hasLongBuffer mirrors config.Listener.HasLongBuffer.
	queued        atomic.Int64  // queued is the number of events in the buffer.
	dropped       atomic.Uint64 // dropped counts the events that the bus or the buffer has discarded.
}

// A long buffer holds longBufferSize events. That covers 1,000 processes that fail together, with the eight
// changes of state that lead to FATAL. The output and the messages in those events are limited to longBufferBytes.
const longBufferSize, longBufferBytes = 10_000, 16 << 20

// capacity returns how many events the buffer holds at most.
func (d *dispatcher) capacity() int {
	if d.hasLongBuffer.Load() {
		return longBufferSize
	}
	return d.size
}

// isFull reports whether the next event displaces an older one.
func (d *dispatcher) isFull() bool {
	return d.buffer.len() >= d.capacity() || d.hasLongBuffer.Load() && d.buffer.dataBytes >= longBufferBytes
}

// poolEvent is an event with its global serial number and its serial number within the pool.
type poolEvent struct {
	serial, poolSerial uint64
	event              event.Event
}

// dataBytes returns the length of the output or message that the event carries.
func (p poolEvent) dataBytes() int {
	switch e := p.event.(type) {
	case event.ProcessLog:
		return len(e.Data)
	case event.ProcessCommunication:
		return len(e.Data)
	case event.RemoteCommunication:
		return len(e.Kind) + len(e.Data)
	case event.Past:
		return len(e.Payload())
	}
	return 0
}

// backlog is a FIFO queue of undelivered events. Removing the first event takes amortized constant time.
type backlog struct {
	events []poolEvent
	head   int // head is the index of the first event that is still queued.
	// dataBytes is the sum of poolEvent.dataBytes for the queued events.
	dataBytes int
}

func (b *backlog) len() int         { return len(b.events) - b.head }
func (b *backlog) first() poolEvent { return b.events[b.head] }

func (b *backlog) push(p poolEvent) {
	b.events = append(b.events, p)
	b.dataBytes += p.dataBytes()
}

func (b *backlog) pop() {
	b.dataBytes -= b.first().dataBytes()
	b.events[b.head] = poolEvent{}
	b.head++
	// Compacting only when half of the slice is unused keeps the amortized cost of pop constant.
	if b.head > len(b.events)/2 {
		n := copy(b.events, b.events[b.head:])
		clear(b.events[n:])
		b.events = b.events[:n]
		b.head = 0
	}
}

// putBack inserts an event at the front of the queue.
func (b *backlog) putBack(p poolEvent) {
	b.dataBytes += p.dataBytes()
	if b.head == 0 {
		b.events = slices.Insert(b.events, 0, p)
		return
	}
	b.head--
	b.events[b.head] = p
}

// A Member is one listener process of a pool; see [Pool.Join].
type Member struct {
	name string
	// write sends data to the stdin of the child with the given pid, without blocking. If the write fails, it
	// must arrange a call of handleWriteFailure with the same protocol value.
	write func(pid int, data []byte, protocol *event.Listener)

	// The remaining fields describe the listener's current child process and are reset at each start.
	protocol     *event.Listener
	pid          int // pid is 0 unless the listener is RUNNING.
	writeFailed  bool
	wasReady     bool       // wasReady is true once the child has reported READY.
	inFlight     *poolEvent // inFlight is the event that awaits a result, or nil.
	sentAt       time.Time  // sentAt is the time at which inFlight was sent.
	progressAt   time.Time  // progressAt is when the child last became RUNNING, or got or processed a new event.
	rejections   int        // rejections counts consecutively rejected events.
	backoffUntil time.Time  // The listener gets no events before backoffUntil.
}

// These constants bound the backoff for a listener that rejects events. The first rejection is retried at once.
// After that, the delay doubles from the minimum up to the maximum.
const minRejectBackoff, maxRejectBackoff = 100 * time.Millisecond, 5 * time.Second

// isAvailable reports whether the listener can be sent an event.
func (m *Member) isAvailable(now time.Time) bool {
	return m.pid != 0 && !m.writeFailed && m.protocol.State() == event.ListenerReady && !now.Before(m.backoffUntil)
}

// isResponsive reports whether the listener is processing events, as opposed to hanging or rejecting them.
func (m *Member) isResponsive(now time.Time) bool {
	return m.pid != 0 && !m.writeFailed && m.wasReady && m.protocol.State() != event.ListenerUnknown &&
		m.backoffUntil.IsZero() &&
		(m.inFlight == nil || now.Sub(m.sentAt) < listenerTimeout)
}

// accept buffers an event from the bus.
func (d *dispatcher) accept(n event.Notice) {
	if n.Lost > d.missed {
		d.logOverflow(n.Lost - d.missed)
		d.dropped.Add(n.Lost - d.missed)
		d.missed = n.Lost
	}
	d.makeRoom()
	d.buffer.push(poolEvent{serial: n.Serial, poolSerial: d.serial, event: n.Event})
	d.serial++
	d.dispatch()
}

// rebuffer returns the listener's unprocessed event, if any, to the front of the buffer.
func (d *dispatcher) rebuffer(m *Member) {
	p := m.inFlight
	if p == nil {
		return
	}
	m.inFlight = nil
	d.debug("rebuffering event %d for pool %s (buf size=%d, max=%d)", p.serial, d.pool, d.buffer.len(), d.capacity())
	d.makeRoom()
	d.buffer.putBack(*p)
}

// makeRoom discards the oldest events while the buffer is full.
func (d *dispatcher) makeRoom() {
	for d.isFull() && d.buffer.len() > 0 {
		if d.overflow.shouldReport(time.Now(), d.logOverflow) {
			d.log.Error(fmt.Sprintf("pool %s event buffer overflowed, discarding event %d", d.pool,
				d.buffer.first().serial))
		}
		d.buffer.pop()
		d.dropped.Add(1)
	}
}

func (d *dispatcher) logOverflow(events uint64) {
	d.log.Error(fmt.Sprintf("pool %s event buffer overflowed, discarding %d events", d.pool, events))
}

// overflowLimiter rate-limits the log lines about a full event buffer. Within each second, the first
// maxOverflowReports dropped events are logged individually and the rest as one count.
type overflowLimiter struct {
	since      time.Time
	reported   int
	suppressed uint64
}

const maxOverflowReports = 20

// shouldReport reports whether the next dropped event gets its own log line. When a second has elapsed, it
// calls sum with the number of suppressed lines.
func (o *overflowLimiter) shouldReport(now time.Time, sum func(uint64)) bool {
	if now.Sub(o.since) >= time.Second {
		o.flush(sum)
		o.since = now
		o.reported = 0
	}
	o.reported++
	if o.reported > maxOverflowReports {
		o.suppressed++
		return false
	}
	return true
}

func (o *overflowLimiter) flush(sum func(uint64)) {
	if o.suppressed > 0 {
		sum(o.suppressed)
		o.suppressed = 0
	}
}

// debug logs a message at debug level. It skips the formatting if that level is disabled.
func (d *dispatcher) debug(format string, args ...any) {
	if d.log.Enabled(context.Background(), slog.LevelDebug) {
		d.log.Debug(fmt.Sprintf(format, args...))
	}
}

// handleStateChange records the new state and pid of a listener process.
func (d *dispatcher) handleStateChange(m *Member, state process.State, pid int) {
	m.pid = 0
	switch {
	case state == process.Running:
		m.pid = pid
		m.progressAt = time.Now()
	case state == process.Starting:
		*m = Member{name: m.name, write: m.write, protocol: d.newProtocol()}
	case state.IsStopped() || state == process.Backoff: // The child process has exited.
		d.rebuffer(m)
	}
	d.dispatch()
}

func (d *dispatcher) newProtocol() *event.Listener {
	if d.results != nil {
		return event.NewRelay()
	}
	return event.NewListener()
}

// handleOutput parses the data that a listener process wrote to its stdout.
func (d *dispatcher) handleOutput(m *Member, data []byte) {
	for _, r := range m.protocol.Feed(data) {
		d.handleReaction(m, r)
	}
	d.dispatch()
}

func (d *dispatcher) handleReaction(m *Member, r event.Transition) {
	switch r.Outcome {
	case event.Processed:
		d.debug("%s: event was processed", m.name)
		m.progressAt = time.Now()
		m.rejections = 0
		m.backoffUntil = time.Time{}
		if d.results != nil {
			d.results(r.Text)
		}
	case event.Rejected:
		d.log.Warn(m.name + ": event was rejected")
		d.backOff(m)
	case event.BadResult:
		d.log.Warn(fmt.Sprintf("%s: bad result line: '%s'", m.name, r.Line))
	}
	d.debug("%s: %s -> %s", m.name, r.From, r.To)
	m.wasReady = m.wasReady || r.To == event.ListenerReady
	if r.To == event.ListenerUnknown {
		d.log.Warn(m.name + ": has entered the UNKNOWN state and will no longer receive events, " +
			"this usually indicates the process violated the eventlistener protocol")
	}
	if r.Outcome == event.Rejected || r.Outcome == event.BadResult {
		d.rebuffer(m)
	}
	m.inFlight = nil
}

// backOff delays further events to a listener that keeps rejecting them. Other listeners may receive the events
// in the meantime.
func (d *dispatcher) backOff(m *Member) {
	m.rejections++
	if m.rejections == 1 {
		return
	}
	pause := maxRejectBackoff
	if doublings := m.rejections - 2; doublings < 10 {
		pause = min(minRejectBackoff<<doublings, maxRejectBackoff)
	}
	m.backoffUntil = time.Now().Add(pause)
	d.after(pause, d.dispatch)
}

// handleWriteFailure requeues an event that could not be written to a listener, so that another listener
// receives it. protocol identifies the child for which the write failed.
func (d *dispatcher) handleWriteFailure(m *Member, protocol *event.Listener) {
	if m.protocol != protocol || m.inFlight == nil {
		return // The child has exited, and its event is already requeued.
	}
	d.debug("epipe occurred while sending event %d to listener %s", m.inFlight.serial, m.name)
	m.writeFailed = true
	d.rebuffer(m)
	d.dispatch()
}

// remove takes a listener out of the pool and requeues its unprocessed event.
func (d *dispatcher) remove(m *Member) {
	d.members = slices.DeleteFunc(d.members, func(o *Member) bool { return o == m })
	m.pid = 0
	d.rebuffer(m)
	d.dispatch()
}

// dispatch sends buffered events until the buffer is empty or no listener is available.
func (d *dispatcher) dispatch() {
	for d.buffer.len() > 0 && !d.paused && d.send(d.buffer.first()) {
		d.buffer.pop()
	}
	if !d.isFull() {
		d.overflow.flush(d.logOverflow)
	}
	d.queued.Store(int64(d.buffer.len()))
}

// send writes the event to the first available listener, and reports whether there was one.
func (d *dispatcher) send(p poolEvent) bool {
	now := time.Now()
	i := slices.IndexFunc(d.members, func(m *Member) bool { return m.isAvailable(now) })
	if i < 0 {
		return false
	}
	m := d.members[i]
	envelope := event.Envelope{Server: d.server, Pool: d.pool, Serial: p.serial, PoolSerial: p.poolSerial}
	m.protocol.Send()
	m.inFlight = &p
	m.sentAt = now
	if m.rejections == 0 {
		m.progressAt = now
	}
	m.write(m.pid, envelope.Encode(p.event), m.protocol)
	d.debug("event %d sent to listener %s", p.serial, m.name)
	return true
}

// isDrained reports whether all events are processed, or no responsive listener remains to process them.
func (d *dispatcher) isDrained() bool {
	now := time.Now()
	isResponsive := func(m *Member) bool { return m.isResponsive(now) }
	isBusy := func(m *Member) bool { return m.isResponsive(now) && m.inFlight != nil }
	return !slices.ContainsFunc(d.members, isBusy) &&
		(d.buffer.len() == 0 || !slices.ContainsFunc(d.members, isResponsive))
}
