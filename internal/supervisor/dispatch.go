package supervisor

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

// dispatcher decides which listener of a pool works on which event, by Supervisor's rules: events go out in order, each to
// the first listener that is RUNNING and READY; an event that was not processed goes to the head of the buffer; a full buffer
// loses its oldest event. Other than with Supervisor, who has refused an event twice in a row is not asked again at once. It belongs to one
// goroutine and waits for nothing.
type dispatcher struct {
	server, pool string
	size         int // of the buffer, buffer_size
	log          *slog.Logger
	results      func(text string)                      // gets the results of a relay (see event.NewRelay); nil when they are answers
	after        func(pause time.Duration, wake func()) // has wake called when the pause is over

	members  []*member
	buffer   backlog
	serial   uint64 // of the next event in the pool
	missed   uint64 // events that the bus has dropped before the pool could take them
	overflow overflow
	paused   bool // another image of the daemon goes on

	// for those who only look, and never wait:
	queued  atomic.Int64  // length of the buffer
	dropped atomic.Uint64 // events lost, be it by the bus or by the buffer
}

// pooled is an event with its two serials.
type pooled struct {
	serial, poolSerial uint64
	event              event.Event
}

// backlog is a queue of events that wait. What it costs to take one does not depend on how many there are.
type backlog struct {
	events []pooled
	head   int // those before it have gone
}

func (b *backlog) len() int      { return len(b.events) - b.head }
func (b *backlog) first() pooled { return b.events[b.head] }
func (b *backlog) push(p pooled) { b.events = append(b.events, p) }

func (b *backlog) pop() {
	b.events[b.head] = pooled{}
	b.head++
	if b.head > len(b.events)/2 { // what is moved was paid for by as many pops
		n := copy(b.events, b.events[b.head:])
		clear(b.events[n:])
		b.events = b.events[:n]
		b.head = 0
	}
}

// putBack puts an event before all others.
func (b *backlog) putBack(p pooled) {
	if b.head == 0 {
		b.events = slices.Insert(b.events, 0, p)
		return
	}
	b.head--
	b.events[b.head] = p
}

// member is one listener process of the pool.
type member struct {
	name string
	// write sends bytes to the stdin of the child of that pid without waiting for it. When that goes wrong, undelivered is to be called
	// with the same talk.
	write func(pid int, data []byte, talk *event.Listener)

	// of the present child:
	talk    *event.Listener
	pid     int // 0 unless it is RUNNING
	deaf    bool
	spoke   bool      // it has been READY, so it is a listener indeed
	working *pooled   // the event it was sent last, until it answers
	asked   time.Time // when that was
	refused int       // events in a row
	rests   time.Time // until when it is not asked again
}

// The pauses of a listener that refuses events: the first is asked for again at once, then it doubles up to the last.
const firstRest, lastRest = 100 * time.Millisecond, 5 * time.Second

// free reports whether the listener can be sent an event.
func (m *member) free(now time.Time) bool {
	return m.pid != 0 && !m.deaf && m.talk.State() == event.ListenerReady && !now.Before(m.rests)
}

// hears reports whether the listener goes on to take events: it is neither stuck nor one that refuses them.
func (m *member) hears(now time.Time) bool {
	return m.pid != 0 && !m.deaf && m.spoke && m.talk.State() != event.ListenerUnknown && m.rests.IsZero() &&
		(m.working == nil || now.Sub(m.asked) < answerTime)
}

// accept buffers an event from the bus.
func (d *dispatcher) accept(n event.Notice) {
	if n.Lost > d.missed {
		d.tellOverflow(n.Lost - d.missed)
		d.dropped.Add(n.Lost - d.missed)
		d.missed = n.Lost
	}
	d.makeRoom()
	d.buffer.push(pooled{serial: n.Serial, poolSerial: d.serial, event: n.Event})
	d.serial++
	d.dispatch()
}

// rebuffer puts an event that was not processed before all others.
func (d *dispatcher) rebuffer(m *member) {
	p := m.working
	if p == nil {
		return
	}
	m.working = nil
	d.debug("rebuffering event %d for pool %s (buf size=%d, max=%d)", p.serial, d.pool, d.buffer.len(), d.size)
	d.makeRoom()
	d.buffer.putBack(*p)
}

// makeRoom discards the oldest event of a full buffer.
func (d *dispatcher) makeRoom() {
	if d.buffer.len() < d.size || d.buffer.len() == 0 {
		return
	}
	if d.overflow.shouldReport(time.Now(), d.tellOverflow) {
		d.log.Error(fmt.Sprintf("pool %s event buffer overflowed, discarding event %d", d.pool,
			d.buffer.first().serial))
	}
	d.buffer.pop()
	d.dropped.Add(1)
}

func (d *dispatcher) tellOverflow(events uint64) {
	d.log.Error(fmt.Sprintf("pool %s event buffer overflowed, discarding %d events", d.pool, events))
}

// overflow keeps a buffer that is full for long from filling the log, too: of the events that are lost within a second the first are told one
// by one, the others as a number.
type overflow struct {
	since  time.Time
	told   int
	silent uint64
}

const maxTold = 20

// shouldReport reports whether the next lost event is to be told; sum is called with the number of those that were not, when their second is over.
func (o *overflow) shouldReport(now time.Time, sum func(uint64)) bool {
	if now.Sub(o.since) >= time.Second {
		o.end(sum)
		o.since = now
		o.told = 0
	}
	o.told++
	if o.told > maxTold {
		o.silent++
		return false
	}
	return true
}

func (o *overflow) end(sum func(uint64)) {
	if o.silent > 0 {
		sum(o.silent)
		o.silent = 0
	}
}

// debug writes a line that is made only for those who want to read it.
func (d *dispatcher) debug(format string, args ...any) {
	if d.log.Enabled(context.Background(), slog.LevelDebug) {
		d.log.Debug(fmt.Sprintf(format, args...))
	}
}

// changed takes note of a new state of a listener process, and of its child.
func (d *dispatcher) changed(m *member, state process.State, pid int) {
	m.pid = 0
	switch {
	case state == process.Running:
		m.pid = pid
	case state == process.Starting:
		*m = member{name: m.name, write: m.write, talk: d.newTalk()}
	case state.IsStopped() || state == process.Backoff: // its child is gone
		d.rebuffer(m)
	}
	d.dispatch()
}

func (d *dispatcher) newTalk() *event.Listener {
	if d.results != nil {
		return event.NewRelay()
	}
	return event.NewListener()
}

// output takes what a listener process wrote to its stdout.
func (d *dispatcher) output(m *member, data []byte) {
	for _, r := range m.talk.Feed(data) {
		d.react(m, r)
	}
	d.dispatch()
}

func (d *dispatcher) react(m *member, r event.Reaction) {
	switch r.Outcome {
	case event.Processed:
		d.debug("%s: event was processed", m.name)
		m.refused = 0
		m.rests = time.Time{}
		if d.results != nil {
			d.results(r.Text)
		}
	case event.Rejected:
		d.log.Warn(m.name + ": event was rejected")
		d.rest(m)
	case event.BadResult:
		d.log.Warn(fmt.Sprintf("%s: bad result line: '%s'", m.name, r.Line))
	}
	d.debug("%s: %s -> %s", m.name, r.From, r.To)
	m.spoke = m.spoke || r.To == event.ListenerReady
	if r.To == event.ListenerUnknown {
		d.log.Warn(m.name + ": has entered the UNKNOWN state and will no longer receive events, " +
			"this usually indicates the process violated the eventlistener protocol")
	}
	if r.Outcome == event.Rejected || r.Outcome == event.BadResult {
		d.rebuffer(m)
	}
	m.working = nil
}

// rest leaves a listener alone that goes on to refuse events. Others may take them meanwhile.
func (d *dispatcher) rest(m *member) {
	m.refused++
	if m.refused == 1 {
		return
	}
	pause := lastRest
	if doublings := m.refused - 2; doublings < 10 {
		pause = min(firstRest<<doublings, lastRest)
	}
	m.rests = time.Now().Add(pause)
	d.after(pause, d.dispatch)
}

// undelivered takes note that an event could not be written to the child of that talk; another listener gets it.
func (d *dispatcher) undelivered(m *member, talk *event.Listener) {
	if m.talk != talk || m.working == nil {
		return // the child is gone, and the event was given back
	}
	d.debug("epipe occurred while sending event %d to listener %s", m.working.serial, m.name)
	m.deaf = true
	d.rebuffer(m)
	d.dispatch()
}

// remove forgets a listener.
func (d *dispatcher) remove(m *member) {
	d.members = slices.DeleteFunc(d.members, func(o *member) bool { return o == m })
	m.pid = 0
	d.rebuffer(m)
	d.dispatch()
}

// dispatch sends events as long as there are listeners for them.
func (d *dispatcher) dispatch() {
	for d.buffer.len() > 0 && !d.paused && d.send(d.buffer.first()) {
		d.buffer.pop()
	}
	if d.buffer.len() < d.size {
		d.overflow.end(d.tellOverflow)
	}
	d.queued.Store(int64(d.buffer.len()))
}

// send gives the event to the first listener that takes it.
func (d *dispatcher) send(p pooled) bool {
	now := time.Now()
	i := slices.IndexFunc(d.members, func(m *member) bool { return m.free(now) })
	if i < 0 {
		return false
	}
	m := d.members[i]
	envelope := event.Envelope{Server: d.server, Pool: d.pool, Serial: p.serial, PoolSerial: p.poolSerial}
	m.talk.Send()
	m.working = &p
	m.asked = now
	m.write(m.pid, envelope.Encode(p.event), m.talk)
	d.debug("event %d sent to listener %s", p.serial, m.name)
	return true
}

// settled reports whether all events have been processed, as far as somebody listens.
func (d *dispatcher) settled() bool {
	now := time.Now()
	hears := func(m *member) bool { return m.hears(now) }
	works := func(m *member) bool { return m.hears(now) && m.working != nil }
	return !slices.ContainsFunc(d.members, works) && (d.buffer.len() == 0 || !slices.ContainsFunc(d.members, hears))
}
