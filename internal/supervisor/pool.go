package supervisor

import (
	"context"
	"io"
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
const minQueue, maxQueue = 1 << 10, 1 << 16

// During shutdown, a pool keeps delivering events as long as each is processed within listenerTimeout, but for
// no longer than drainTimeout in total.
const listenerTimeout, drainTimeout = 3 * time.Second, 15 * time.Second

// pool connects a dispatcher to the event bus and to its listener processes. mu guards the dispatcher, and no
// code blocks while it holds mu.
type pool struct {
	sub  *event.Subscription
	work sync.WaitGroup
	log  *slog.Logger

	mu         sync.Mutex
	dispatcher dispatcher
	activity   chan struct{} // activity is signaled after each call of do, to wake drain.
}

// newPool creates the pool of an [eventlistener:x] section and subscribes to its events. If the pool has a
// result handler that prints, the output goes to stdout. accepts filters the events, unless it is nil.
func newPool(
	g config.Group, server string, bus *event.Bus, accepts func(event.Event) bool, log *slog.Logger, stdout io.Writer,
) (*pool, error) {
	var types []event.Type
	for _, name := range g.Listener.Events {
		t, err := event.ParseType(name)
		if err != nil {
			return nil, err
		}
		types = append(types, t)
	}
	size := g.Listener.BufferSize
	p := &pool{
		sub:      bus.SubscribeFunc(min(max(size, minQueue), maxQueue), accepts, types...),
		log:      log,
		activity: make(chan struct{}, 1),
	}
	p.dispatcher = dispatcher{server: server, pool: g.Name, size: size, log: log, after: p.after}
	if g.Listener.ResultHandler == config.StdoutHandler {
		// The write error is ignored, because stdout is a queue that counts lost lines itself.
		p.dispatcher.results = func(text string) { _, _ = stdout.Write(formatRelayed(text)) }
	}
	p.work.Go(func() {
		for n := range p.sub.C {
			p.do(func(d *dispatcher) { d.accept(n) })
		}
	})
	return p, nil
}

// do calls f with the dispatcher locked. A panic in f is logged, so that it does not crash the daemon.
func (p *pool) do(f func(*dispatcher)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer activitylog.RecoverPanic(p.log, "event listener pool "+p.dispatcher.pool)
	f(&p.dispatcher)
	wakeup.Send(p.activity)
}

func (p *pool) after(pause time.Duration, wake func()) {
	time.AfterFunc(pause, func() { p.do(func(*dispatcher) { wake() }) })
}

// join makes a process a listener of the pool.
func (p *pool) join(name string, send func(pid int, data []byte, failed func(error))) *member {
	m := &member{name: name, protocol: event.NewListener()}
	m.write = func(pid int, data []byte, protocol *event.Listener) {
		send(pid, data, func(error) { p.do(func(d *dispatcher) { d.handleWriteFailure(m, protocol) }) })
	}
	p.do(func(d *dispatcher) { d.members = append(d.members, m) })
	return m
}

// leave removes a listener from the pool. Its unprocessed event goes to another listener.
func (p *pool) leave(m *member) { p.do(func(d *dispatcher) { d.remove(m) }) }

func (p *pool) handleStateChange(m *member, state process.State, pid int) {
	p.do(func(d *dispatcher) { d.handleStateChange(m, state, pid) })
}

func (p *pool) handleOutput(m *member, data []byte) {
	p.do(func(d *dispatcher) { d.handleOutput(m, data) })
}

// describe returns the statistics of the pool. It takes no lock and never blocks.
func (p *pool) describe(name string) Pool {
	d := &p.dispatcher
	return Pool{Name: name, Queued: int(d.queued.Load()), Size: d.size, Dropped: d.dropped.Load()}
}

// drain unsubscribes the pool and waits until its listeners have processed the remaining events, or have become
// unresponsive.
func (p *pool) drain(ctx context.Context) {
	p.close()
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
func (p *pool) isDrained() bool {
	select {
	case <-p.activity: // Discard an old signal; the check below covers that change.
	default:
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dispatcher.isDrained()
}

// close ends the subscription and waits until the events already received are in the buffer.
func (p *pool) close() {
	p.sub.Close()
	p.work.Wait()
}
