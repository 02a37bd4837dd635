package dashboard

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

const (
	// ringSize is the number of events that are kept for slow or reconnecting clients.
	ringSize = 4096
	// ringBytes limits their size, apart from the newest event. One event may describe thousands of processes.
	ringBytes = 8 << 20
	// keepTime is how long events are still buffered after the last client disconnects, so that it can
	// reconnect and resume.
	keepTime = time.Minute
	// maxEventAge limits the age of the buffered events. It leaves time for a write to fail, and for the client to resume.
	maxEventAge = writeTimeout + keepTime
	// heartbeat is the interval of the events that tell a page that its node still responds. A page gives up after ten
	// seconds without any event.
	heartbeat = 3 * time.Second
	// writeTimeout limits each write to a client.
	writeTimeout = 30 * time.Second
	// maxClients is the maximum number of concurrent event streams.
	maxClients = 256
	// sideQueue is the number of samples and log chunks that can be queued for one client.
	sideQueue = 64
)

// message is an event of the stream, encoded once for all clients.
type message struct {
	event string
	data  []byte
	// hasProblems is set if the event has the list of problems, which is filtered for every user.
	hasProblems bool
	published   time.Time
}

// stream numbers the server-sent events and buffers the latest ones. Its random epoch is part of each event ID,
// so that IDs from before a daemon restart are not accepted.
type stream struct {
	epoch     string
	clients   atomic.Int32
	keepUntil atomic.Int64 // Unix time in nanoseconds

	mu   sync.Mutex
	next uint64
	ring []message
	size int           // the bytes of data in ring
	more chan struct{} // closed and replaced for each new event
	done chan struct{} // closed when the dashboard shuts down
	all  map[string]*client
}

func newStream(epoch string) *stream {
	return &stream{
		epoch: epoch,
		next:  1,
		more:  make(chan struct{}),
		done:  make(chan struct{}),
		all:   map[string]*client{},
	}
}

// hasListeners reports whether a client is connected or may reconnect soon. If not, events need not be built.
func (s *stream) hasListeners() bool {
	return s.clients.Load() > 0 || time.Now().UnixNano() < s.keepUntil.Load()
}

// publish appends an event. Without listeners it drops the event, and clients that reconnect later must
// resynchronize.
func (s *stream) publish(event string, document any) {
	if !s.hasListeners() {
		s.invalidate()
		return
	}
	change, _ := document.(Change)
	m := message{event: event, data: encode(document), hasProblems: change.Problems != nil, published: time.Now()}
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.ring) > 0 {
		oldest := s.ring[:max(1, len(s.ring)/8)]
		if len(s.ring) < ringSize && s.size <= ringBytes && time.Since(oldest[len(oldest)-1].published) <= maxEventAge {
			break
		}
		for _, dropped := range oldest {
			s.size -= len(dropped.data)
		}
		s.ring = slices.Delete(s.ring, 0, len(oldest))
	}
	s.size += len(m.data)
	s.ring = append(s.ring, m)
	s.advance()
}

// invalidate discards all buffered events, which forces every client to resynchronize.
func (s *stream) invalidate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ring, s.size = nil, 0
	s.advance()
}

// advance increments the event number and wakes the clients. The caller holds s.mu.
func (s *stream) advance() {
	s.next++
	close(s.more)
	s.more = make(chan struct{})
}

// read returns the events from number n on. The result ok is false if some of them have been discarded.
func (s *stream) read(n uint64) (list []message, more <-chan struct{}, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := s.next - uint64(len(s.ring))
	if n < first || n > s.next {
		return nil, s.more, false
	}
	return slices.Clone(s.ring[n-first:]), s.more, true
}

// head returns the number of the next event.
func (s *stream) head() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.next
}

func (s *stream) close() { close(s.done) }

// encode marshals an API document to JSON. It panics on failure, which would be a programming error.
func encode(document any) []byte {
	data, err := json.Marshal(document)
	if err != nil {
		panic(err)
	}
	return data
}

// client is the event stream connection of one open page.
type client struct {
	id   string
	side chan message // events for this client only: samples, log chunks and roll-outs

	mu       sync.Mutex
	watching Watching
	logs     map[LogWatch]*followed
	ctx      context.Context // context of the stream request
}

// followed is a log that a page follows.
type followed struct{ stop context.CancelFunc }

// addClient registers a new client. It returns nil if maxClients are already connected.
func (s *stream) addClient(ctx context.Context) *client {
	if s.clients.Add(1) > maxClients {
		s.clients.Add(-1)
		return nil
	}
	c := &client{id: rand.Text(), side: make(chan message, sideQueue), logs: map[LogWatch]*followed{}, ctx: ctx}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all[c.id] = c
	return c
}

func (s *stream) removeClient(c *client) {
	s.keepUntil.Store(time.Now().Add(keepTime).UnixNano())
	s.clients.Add(-1)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, c.id)
}

// find returns the client with the given ID, or nil if it has disconnected.
func (s *stream) find(id string) *client {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[id]
}

// sendSamples queues statistics for the subscribed clients. Samples for a slow client are dropped.
func (s *stream) sendSamples(all []Stats) {
	if len(all) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range all {
		m := message{event: "stats", data: encode(all[i])}
		for _, c := range s.all {
			if c.wants(all[i].Node) {
				select {
				case c.side <- m:
				default:
				}
			}
		}
	}
}

func (c *client) wants(node string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.watching.Stats, "*") || slices.Contains(c.watching.Stats, node)
}

func (c *client) wantsAny() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.watching.Stats) > 0
}

// serveStream sends changes as server-sent events until the client disconnects.
func (d *Dashboard) serveStream(w http.ResponseWriter, r *http.Request) {
	c := d.stream.addClient(r.Context())
	if c == nil {
		writeError(w, http.StatusServiceUnavailable, "too many pages are open")
		return
	}
	defer d.stats.updateDemand(d.stream)
	defer d.stream.removeClient(c)
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // disable buffering in reverse proxies
	out := &sender{w: w, rc: http.NewResponseController(w), accessFilter: accessFilterOf(r)}
	out.rc.SetReadDeadline(time.Time{}) // fails only if deadlines are not supported
	// A browser that reconnects automatically sends the last event ID in a header. A page that reopens its
	// stream sends the ID in the query.
	from, hello := d.hello(c, cmp.Or(r.Header.Get("Last-Event-ID"), r.FormValue("last")))
	out.raw("retry: 2000\n\n")
	out.event(d.stream.epoch, from-1, hello)
	if d.cfg.Rollouts != nil {
		go d.followRollouts(r.Context(), out.accessFilter, c.side)
	}
	problemsChanged, stopWatching := d.watchProblems()
	defer stopWatching()
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	for out.flush() {
		events, more, ok := d.stream.read(from)
		if !ok {
			out.raw("event: resync\ndata: {}\n\n")
			out.flush()
			return
		}
		for _, m := range events {
			out.event(d.stream.epoch, from, m)
			from++
		}
		if len(events) > 0 {
			continue
		}
		select {
		case <-more:
		case <-problemsChanged:
			d.mu.Lock()
			d.publishChange()
			d.publishProblems()
			d.mu.Unlock()
		case m := <-c.side:
			out.event("", 0, m)
		case <-beat.C:
			out.raw("event: heartbeat\ndata: {}\n\n")
		case <-d.stream.done:
			return
		case <-r.Context().Done():
			return
		}
	}
}

// hello returns the number of the first event to send to a client, and the greeting message. The greeting
// includes a snapshot unless the client can resume after the event ID last.
func (d *Dashboard) hello(c *client, last string) (from uint64, m message) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.publishChange()
	d.publishProblems()
	var all *Snapshot
	epoch, number, _ := strings.Cut(last, "-")
	n, err := strconv.ParseUint(number, 10, 64)
	if _, _, known := d.stream.read(n + 1); err == nil && epoch == d.stream.epoch && known {
		from = n + 1
	} else {
		// Read the head before the snapshot, so that a concurrent job update is sent twice rather than lost.
		from = d.stream.head()
		all = accessFilter{Caller: caller.From(c.ctx)}.filterSnapshot(d.snapshot())
	}
	return from, message{
		event: "hello",
		data: encode(struct {
			Conn     string    `json:"conn"`
			Snapshot *Snapshot `json:"snapshot"`
		}{Conn: c.id, Snapshot: all}),
	}
}

// sender writes events to one client, until the first error.
type sender struct {
	w            http.ResponseWriter
	rc           *http.ResponseController
	accessFilter accessFilter
	err          error
}

func (s *sender) raw(text string) {
	if s.err == nil {
		s.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
		_, s.err = s.w.Write([]byte(text))
	}
}

// event writes a message if the user may see it. The message gets an event ID unless epoch is empty.
func (s *sender) event(epoch string, n uint64, m message) {
	m, concerns := s.accessFilter.filterMessage(m)
	if !concerns {
		return
	}
	id := ""
	if epoch != "" {
		id = fmt.Sprintf("id: %s-%d\n", epoch, n)
	}
	s.raw(fmt.Sprintf("event: %s\n%sdata: %s\n\n", m.event, id, m.data))
}

func (s *sender) flush() bool {
	if s.err == nil {
		s.err = s.rc.Flush()
	}
	return s.err == nil
}

// serveWatching replaces the statistics and log subscriptions of a client.
func (d *Dashboard) serveWatching(w http.ResponseWriter, r *http.Request) {
	c := d.stream.find(r.PathValue("conn"))
	if c == nil {
		writeError(w, http.StatusNotFound, "this stream has ended")
		return
	}
	var want Watching
	if !readJSON(w, r, &want) {
		return
	}
	if len(want.Logs) > maxLogs {
		writeError(w, http.StatusBadRequest, fmt.Sprintf("a page can follow %d logs at most: "+
			"close one first", maxLogs))
		return
	}
	if !accessFilterOf(r).allowsLogs(want.Logs) {
		writeError(w, http.StatusForbidden, outOfScopeText)
		return
	}
	d.watch(c, want)
	d.stats.updateDemand(d.stream)
	w.WriteHeader(http.StatusNoContent)
}

// watch starts following the newly requested logs and stops following those that want omits.
func (d *Dashboard) watch(c *client, want Watching) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watching = want
	for l, f := range c.logs {
		if !slices.ContainsFunc(want.Logs, l.same) {
			f.stop()
			delete(c.logs, l)
		}
	}
	for _, l := range want.Logs {
		key := l.key()
		if c.logs[key] == nil {
			ctx, stop := context.WithCancel(c.ctx)
			f := &followed{stop: stop}
			c.logs[key] = f
			go func() {
				d.followLog(ctx, l, c.side)
				c.removeLog(key, f)
			}()
		}
	}
}

// removeLog unregisters a log whose follower has ended, so that the client can subscribe to it again.
func (c *client) removeLog(key LogWatch, f *followed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f.stop()
	if c.logs[key] == f {
		delete(c.logs, key)
	}
}

// same reports whether two watches name the same log, ignoring the start position.
func (l LogWatch) same(other LogWatch) bool { return l.key() == other.key() }

func (l LogWatch) key() LogWatch {
	return LogWatch{Node: l.Node, Process: l.Process, Channel: l.Channel}
}
