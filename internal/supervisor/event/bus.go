package event

import "sync"

// A Notice is an event as delivered to a subscriber.
type Notice struct {
	// Serial numbers the events of the bus that have a subscriber, from 0, as Supervisor does.
	Serial uint64
	// Lost is the total number of events that this subscriber has lost so far. The newest notice is never
	// dropped, so the last notice in the queue carries the full count.
	Lost  uint64
	Event Event
}

// Bus carries events from publishers to subscribers. All methods may be called from any goroutine.
type Bus struct {
	mu     sync.Mutex
	next   uint64
	subs   map[*Subscription]struct{}
	closed bool
}

// NewBus returns a bus without subscribers.
func NewBus() *Bus { return &Bus{subs: make(map[*Subscription]struct{})} }

// Publish numbers the event and queues it for each subscriber of its type. It never blocks: a full queue drops
// its oldest notice. After Close, it does nothing.
func (b *Bus) Publish(ev Event) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return
	}
	n := Notice{Serial: b.next, Event: ev}
	t := ev.Type()
	for s := range b.subs {
		if s.types.has(t) && (s.accepts == nil || s.accepts(ev)) {
			s.enqueue(n)
			b.next = n.Serial + 1
		}
	}
}

// Subscribe subscribes to the given types and their subtypes. queue is the capacity of the queue, at least 1.
// The caller must read C until it is closed, or call Close.
func (b *Bus) Subscribe(queue int, wanted ...Type) *Subscription {
	return b.SubscribeFunc(queue, nil, wanted...)
}

// SubscribeFunc is like Subscribe, but queues only the events for which accepts returns true. accepts may be nil. It
// must neither block nor use the bus.
func (b *Bus) SubscribeFunc(queue int, accepts func(Event) bool, wanted ...Type) *Subscription {
	c := make(chan Notice, max(queue, 1))
	s := &Subscription{C: c, c: c, bus: b, types: setOf(wanted), accepts: accepts}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		close(c)
		return s
	}
	b.subs[s] = struct{}{}
	return s
}

// Close ends all subscriptions and closes their channels. Queued notices can still be read.
func (b *Bus) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	for s := range b.subs {
		close(s.c)
	}
	clear(b.subs)
}

// Subscription is the queue of one subscriber.
type Subscription struct {
	// C delivers the notices in order of their serials. It is closed when the subscription or the bus is.
	C <-chan Notice

	c       chan Notice // the writing end of C; guarded by bus.mu
	bus     *Bus
	types   typeSet
	accepts func(Event) bool // nil accepts all events
	lost    uint64           // guarded by bus.mu
}

// Close ends the subscription. Queued notices can still be read. Close may be called more than once.
func (s *Subscription) Close() {
	s.bus.mu.Lock()
	defer s.bus.mu.Unlock()
	if _, ok := s.bus.subs[s]; ok {
		delete(s.bus.subs, s)
		close(s.c)
	}
}

// enqueue queues n, dropping the oldest notice if the queue is full. The caller holds bus.mu and is thus the
// only sender, so the send cannot block.
func (s *Subscription) enqueue(n Notice) {
	if len(s.c) == cap(s.c) {
		select {
		case <-s.c:
			s.lost++
		default:
		}
	}
	n.Lost = s.lost
	s.c <- n
}
