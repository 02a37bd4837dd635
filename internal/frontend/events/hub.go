package events

import (
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// Hub distributes messages to subscribed clients. It is safe for concurrent use.
type Hub struct {
	wanted  atomic.Uint32 // headerSet of the headers that have subscribers
	changed chan struct{}

	mu          sync.Mutex // never held during a blocking operation
	subscribers map[*subscriber]struct{}
	counts      [headers]int // number of subscribers per header
}

// NewHub returns a hub without clients.
func NewHub() *Hub {
	return &Hub{changed: make(chan struct{}, 1), subscribers: make(map[*subscriber]struct{})}
}

// Wants reports whether any client has subscribed to header. If not, the caller need not build the message.
func (h *Hub) Wants(header Header) bool { return headerSet(h.wanted.Load()).has(header) }

// Demand returns a channel that is signaled when the result of Wants changes for any header. Pending signals
// are coalesced, and there must be only one receiver.
func (h *Hub) Demand() <-chan struct{} { return h.changed }

// Publish queues a message for each client that subscribed to header. The body must be a UTF-8 JSON object. The
// caller may reuse it after the call.
func (h *Hub) Publish(header Header, body []byte) {
	if !h.Wants(header) {
		return
	}
	var wires [forms][]byte
	h.mu.Lock()
	defer h.mu.Unlock()
	for s := range h.subscribers {
		if !s.wants.has(header) || s.visible != nil && !s.visible(body) {
			continue
		}
		if wires[s.form] == nil {
			wires[s.form] = encoders[s.form](header.String(), body)
		}
		h.offer(s, wires[s.form])
	}
}

// offer queues a message without blocking. The caller holds h.mu, so the queue cannot be closed concurrently.
func (h *Hub) offer(s *subscriber, wire []byte) {
	if s.queue.put(wire) {
		return
	}
	if s.form != text {
		s.lost.Add(1)
		return
	}
	s.overflowed = true
	h.remove(s)
}

// join registers a new subscriber. The caller must eventually call leave.
func (h *Hub) join(f wireFormat, wants headerSet) *subscriber { return h.joinFor(f, wants, nil) }

// joinFor is like join, but delivers only the messages for which visible returns true.
func (h *Hub) joinFor(f wireFormat, wants headerSet, visible func(body []byte) bool) *subscriber {
	s := &subscriber{form: f, queue: newQueue(), visible: visible}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.subscribers[s] = struct{}{}
	h.want(s, wants)
	return s
}

// subscribe replaces the subscriptions of s. It does nothing after s has left.
func (h *Hub) subscribe(s *subscriber, wants headerSet) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.subscribers[s]; ok {
		h.want(s, wants)
	}
}

// leave unregisters s and closes its queue, which can still be drained. It may be called more than once.
func (h *Hub) leave(s *subscriber) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, ok := h.subscribers[s]; ok {
		h.remove(s)
	}
}

func (h *Hub) remove(s *subscriber) {
	h.want(s, 0)
	delete(h.subscribers, s)
	s.queue.close()
}

func (h *Hub) want(s *subscriber, wants headerSet) {
	var wanted headerSet
	for header := range Header(headers) {
		if s.wants.has(header) {
			h.counts[header]--
		}
		if wants.has(header) {
			h.counts[header]++
		}
		if h.counts[header] > 0 {
			wanted |= 1 << header
		}
	}
	s.wants = wants
	if headerSet(h.wanted.Swap(uint32(wanted))) == wanted {
		return
	}
	wakeup.Send(h.changed)
}

// subscriber is the hub's state for one client.
type subscriber struct {
	form       wireFormat
	wants      headerSet              // guarded by Hub.mu
	queue      *queue                 // filled and closed under Hub.mu
	visible    func(body []byte) bool // filters the client's messages; nil allows all
	overflowed bool                   // the queue was closed because it was full; read only after the close
	lost       atomic.Uint64          // dropped messages; reset when they are logged
}

// wireFormat is the encoding of messages for a client. It also decides what happens when the queue is full:
// ZeroMQ clients lose messages, and WebSocket clients are disconnected.
type wireFormat int

const (
	text wireFormat = iota
	pub
	oldPub // ZMTP 1.0 framing

	forms = iota
)

var encoders = [forms]func(header string, body []byte) []byte{
	text:   encodeText,
	pub:    encodeMessage,
	oldPub: encodeOldMessage,
}

// encodeText returns the payload of a WebSocket message: a JSON array formatted like Python's json.dumps.
func encodeText(header string, body []byte) []byte {
	b := make([]byte, 0, len(header)+len(body)+len(`["", ]`))
	b = append(b, `["`...)
	b = append(b, header...)
	b = append(b, `", `...)
	b = append(b, body...)
	return append(b, ']')
}
