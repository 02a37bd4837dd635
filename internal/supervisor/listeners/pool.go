package listeners

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// The channel from the event bus to a pool has the capacity buffer_size, clamped to these bounds.
const minQueue, maxQueue = longBufferSize, 1 << 16

// During shutdown, a pool keeps delivering events as long as each is processed within listenerTimeout, but for
// no longer than drainTimeout in total.
const listenerTimeout, drainTimeout = 3 * time.Second, 15 * time.Second

// A Pool passes the events of one [eventlistener:x] section from the event bus to its listener processes. It is safe
// for concurrent use.
type Pool struct {
	sub  *event.Subscription
	work sync.WaitGroup
	log  *slog.Logger

	// mu guards the dispatcher. No code blocks while it holds mu.
	mu         sync.Mutex
	dispatcher dispatcher
	activity   chan struct{} // activity is signaled after each call of do, to wake Drain.
}

// NewPool creates a pool without members, and subscribes to its events. It fails for an unknown event type.
func NewPool(name string, options config.Listener, deps Deps) (*Pool, error) {
	var types []event.Type
	for _, typeName := range options.Events {
		t, err := event.ParseType(typeName)
		if err != nil {
			return nil, err
		}
		types = append(types, t)
	}
	size := options.BufferSize
	p := &Pool{
		sub:      deps.Bus.SubscribeFunc(min(max(size, minQueue), maxQueue), deps.Accepts, types...),
		log:      deps.Log,
		activity: make(chan struct{}, 1),
	}
	p.dispatcher = dispatcher{server: deps.Server, pool: name, size: size, log: deps.Log, after: p.after}
	p.dispatcher.hasLongBuffer.Store(options.HasLongBuffer)
	if options.ResultHandler == config.StdoutHandler {
		// The write error is ignored, because the daemon's Stdout is a queue that counts lost lines itself.
		p.dispatcher.results = func(text string) { _, _ = deps.Stdout.Write(formatRelayed(text)) }
	}
	p.work.Go(func() {
		for n := range p.sub.C {
			p.do(func(d *dispatcher) { d.accept(n) })
		}
	})
	return p, nil
}

// SetLongBuffer applies a new value of config.Listener.HasLongBuffer.
func (p *Pool) SetLongBuffer(isLong bool) { p.dispatcher.hasLongBuffer.Store(isLong) }

// do calls f with the dispatcher locked. A panic in f is logged, so that it does not crash the daemon.
func (p *Pool) do(f func(*dispatcher)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer activitylog.RecoverPanic(p.log, "event listener pool "+p.dispatcher.pool)
	f(&p.dispatcher)
	wakeup.Send(p.activity)
}

func (p *Pool) after(pause time.Duration, wake func()) {
	time.AfterFunc(pause, func() { p.do(func(*dispatcher) { wake() }) })
}

// Join makes a process a listener of the pool. send writes data to the stdin of the child with the given pid. It must
// not block. If the write fails, it must arrange a later call of failed.
func (p *Pool) Join(name string, send func(pid int, data []byte, failed func(error))) *Member {
	m := &Member{name: name, protocol: event.NewListener()}
	m.write = func(pid int, data []byte, protocol *event.Listener) {
		send(pid, data, func(error) { p.do(func(d *dispatcher) { d.handleWriteFailure(m, protocol) }) })
	}
	p.do(func(d *dispatcher) { d.members = append(d.members, m) })
	return m
}

// Leave removes a listener from the pool. Its unprocessed event goes to another listener.
func (p *Pool) Leave(m *Member) { p.do(func(d *dispatcher) { d.remove(m) }) }

// HandleStateChange records the new state and pid of a listener.
func (p *Pool) HandleStateChange(m *Member, state process.State, pid int) {
	p.do(func(d *dispatcher) { d.handleStateChange(m, state, pid) })
}

// HandleOutput parses the data that a listener has written to its stdout.
func (p *Pool) HandleOutput(m *Member, data []byte) {
	p.do(func(d *dispatcher) { d.handleOutput(m, data) })
}

// Drain unsubscribes the pool and waits until its listeners have processed the remaining events, or have become
// unresponsive.
func (p *Pool) Drain(ctx context.Context) {
	p.Close()
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	for !p.isDrained() {
		select {
		case <-p.activity:
			continue
		case <-time.After(listenerTimeout):
		case <-ctx.Done():
		}
		p.log.Warn("pool " + p.dispatcher.pool + " stops with unprocessed events")
		return
	}
}

// isDrained reports whether the listeners have processed all events. If it returns false, activity is signaled
// at the next change.
func (p *Pool) isDrained() bool {
	select {
	case <-p.activity: // Discard an old signal; the check below covers that change.
	default:
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dispatcher.isDrained()
}

// Close ends the subscription and waits until the events already received are in the buffer.
func (p *Pool) Close() {
	p.sub.Close()
	p.work.Wait()
}
