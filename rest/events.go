package rest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// ringSize is the number of events that are buffered for slow or reconnecting clients.
	ringSize = 8192
	// retentionTime is how long events are still buffered after the last listener disconnects. A client that
	// lost its connection normally reconnects within seconds.
	retentionTime = 2 * time.Minute
	// keepAlive is the interval at which a stream sends a comment line to keep an idle connection open.
	keepAlive = 15 * time.Second
	// eventTimeout is the deadline for each write to a client.
	eventTimeout = 30 * time.Second
	// retryMillis is the reconnection delay that the stream announces to clients, in milliseconds.
	retryMillis = 2000
	// maxListeners limits the number of clients that are connected at the same time.
	maxListeners = 256
)

// eventTypes lists the event types. They equal the message headers of Supvisors' event interface.
var eventTypes = []string{"supvisors", "instance", "application", "process", "event", "hstats", "pstats"}

// typeAliases maps the extra names that the type filter accepts to the event types that they select.
var typeAliases = map[string][]string{"all": eventTypes, "state": {"supvisors"}, "statistics": {"hstats", "pstats"}}

// A Stream delivers events to HTTP clients as server-sent events. It is safe for concurrent use, and publishing
// never waits for a client. Create a Stream with [NewStream].
type Stream struct {
	// Visible returns a function that reports whether the client of r may see an event. If Visible is nil or
	// returns nil, the client sees all events.
	Visible func(r *http.Request) func(body []byte) bool

	// epoch is the prefix of all event IDs. It distinguishes them from the IDs of an earlier run of the daemon.
	epoch string
	// started is the base for monotonic time measurements, because the wall clock may jump.
	started time.Time

	listeners atomic.Int32
	// demands holds the listener count of each event type. The map does not change after NewStream.
	demands map[string]*demand
	// changed signals that the result of Listening has changed for at least one event type.
	changed chan struct{}

	// mu guards the fields below.
	mu sync.Mutex
	// next is the sequence number of the next event. It is also the number in the ID of the latest event.
	next uint64
	ring []*event
	more chan struct{} // more is closed and replaced when an event is appended.
}

// demand tracks whether clients are interested in one event type.
type demand struct {
	listeners atomic.Int32
	// retainUntil is the time until which events are buffered without a listener, relative to Stream.started.
	retainUntil atomic.Int64
	// since is the sequence number from which all events of this type were buffered. Stream.mu guards it.
	since uint64
}

// isBuffering reports whether events of d's type have a listener, or had one within retentionTime.
func (s *Stream) isBuffering(d *demand) bool {
	return d.listeners.Load() > 0 || int64(time.Since(s.started)) < d.retainUntil.Load()
}

// event is one message in the ring buffer. An event with an empty header marks a gap and is never sent.
type event struct {
	header  string
	body    []byte
	parse   sync.Once // parse decodes subject from body when a filter first needs it.
	subject eventSubject
}

// eventSubject holds the fields of an event body that filters match against.
type eventSubject struct {
	Application string   `json:"application_name"`
	Group       string   `json:"group"`
	Process     string   `json:"process_name"`
	Name        string   `json:"name"`
	Namespec    string   `json:"namespec"`
	Identifier  string   `json:"identifier"`
	Nick        string   `json:"nick_identifier"`
	Identifiers []string `json:"identifiers"`
}

// NewStream returns an empty Stream.
func NewStream() *Stream {
	now := time.Now()
	s := &Stream{
		epoch:   strconv.FormatInt(now.UnixNano(), 36),
		started: now,
		demands: map[string]*demand{},
		changed: make(chan struct{}, 1),
		more:    make(chan struct{}),
	}
	for _, header := range eventTypes {
		s.demands[header] = &demand{}
	}
	return s
}

// Wants reports whether events of the given type are currently sent or buffered. If not, the publisher can skip
// building the message.
func (s *Stream) Wants(header string) bool {
	d := s.demands[header]
	return d != nil && s.isBuffering(d)
}

// Listening reports whether a connected client subscribes to events of the given type.
func (s *Stream) Listening(header string) bool {
	d := s.demands[header]
	return d != nil && d.listeners.Load() > 0
}

// Demand returns a channel that receives a value after the result of [Stream.Listening] has changed for any
// event type. Pending notifications are merged. Every call returns the same channel, so only one goroutine
// should receive from it.
func (s *Stream) Demand() <-chan struct{} { return s.changed }

// subscribe registers a listener for the given event types, and returns a function that unregisters it.
func (s *Stream) subscribe(types []string) (leave func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var lapsed []*demand
	for _, header := range types {
		if d := s.demands[header]; d != nil {
			if !s.isBuffering(d) {
				lapsed = append(lapsed, d)
			}
			if d.listeners.Add(1) == 1 {
				s.signalDemand()
			}
		}
	}
	if lapsed != nil {
		// Some events were not buffered. The gap marker invalidates earlier event IDs for those types.
		s.append(&event{})
		for _, d := range lapsed {
			d.since = s.next
		}
	}
	return func() {
		until := int64(time.Since(s.started) + retentionTime)
		for _, header := range types {
			if d := s.demands[header]; d != nil {
				d.retainUntil.Store(until)
				if d.listeners.Add(-1) == 0 {
					s.signalDemand()
				}
			}
		}
	}
}

func (s *Stream) signalDemand() {
	wakeup.Send(s.changed)
}

// Publish sends an event to all subscribed clients. The header is the event type, and body must be a JSON
// object on a single line. Publish copies body, so the caller may reuse it.
func (s *Stream) Publish(header string, body []byte) {
	if !s.Wants(header) {
		return
	}
	e := &event{header: header, body: slices.Clone(body)}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.append(e)
}

// append adds e to the ring buffer and wakes all clients. The caller must hold s.mu.
func (s *Stream) append(e *event) {
	if len(s.ring) < ringSize {
		s.ring = append(s.ring, e)
	} else {
		s.ring[s.next%ringSize] = e
	}
	s.next++
	close(s.more)
	s.more = make(chan struct{})
}

// eventsFrom returns the buffered events from sequence number n on, the number of the first returned event, and
// a channel that is closed when another event arrives.
func (s *Stream) eventsFrom(n uint64) (list []*event, first uint64, more <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first = min(max(n, s.next-uint64(len(s.ring))), s.next)
	for i := first; i < s.next; i++ {
		list = append(list, s.ring[i%ringSize])
	}
	return list, first, s.more
}

// ServeHTTP streams events until the client disconnects. The stream resumes after Last-Event-ID if the events
// since then are still buffered, and otherwise starts with the next event. An event named "reset" signals that
// the client has missed events.
//
// The query parameters type, application, process and identifier filter the events. Each may be repeated or
// hold a comma-separated list.
func (s *Stream) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f, err := newFilter(r.URL.Query())
	if err != nil {
		data, _ := rpc.AppendJSON(nil, failure{Message: err.Error(), Code: rpc.IncorrectParameters})
		sendJSON(w, http.StatusBadRequest, append(data, '\n'))
		return
	}
	if s.Visible != nil {
		f.visible = s.Visible(r)
	}
	defer s.listeners.Add(-1)
	if s.listeners.Add(1) > maxListeners {
		const refusal = `{"message": "too many clients follow the events: the limit is %d"}` + "\n"
		sendJSON(w, http.StatusServiceUnavailable, fmt.Appendf(nil, refusal, maxListeners))
		return
	}
	types := f.types
	if types == nil {
		types = eventTypes
	}
	defer s.subscribe(types)()
	out := flushWriter{w: w, rc: http.NewResponseController(w)}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // This header stops a reverse proxy from buffering events.
	out.rc.SetReadDeadline(time.Time{})
	next, known := s.resumePosition(cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get("last_event_id")), types)
	if r.Method == http.MethodHead {
		return
	}
	// The initial ID lets a client resume even if it is disconnected before the first event.
	preamble := fmt.Appendf(nil, "retry: %d\nid: %s-%d\n\n", retryMillis, s.epoch, next)
	if out.flush(preamble) != nil {
		return
	}
	if !known && out.flush([]byte("event: reset\ndata: {}\n\n")) != nil {
		return
	}
	s.sendEvents(r.Context(), out, f, next)
}

// resumePosition returns the sequence number of the event after the one with the ID last. An empty ID means a
// new client. The result known is false if the client may have missed events of the given types.
func (s *Stream) resumePosition(last string, types []string) (next uint64, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	epoch, number, _ := strings.Cut(last, "-")
	next, err := strconv.ParseUint(number, 10, 64)
	if epoch != s.epoch || err != nil || next > s.next {
		return s.next, last == ""
	}
	for _, header := range types {
		if d := s.demands[header]; d != nil && next < d.since {
			return s.next, false
		}
	}
	return next, true
}

// sendEvents sends the events that match f, starting at sequence number next, until ctx ends or a write fails.
func (s *Stream) sendEvents(ctx context.Context, out flushWriter, f *filter, next uint64) {
	alive := time.NewTicker(keepAlive)
	defer alive.Stop()
	for {
		list, first, more := s.eventsFrom(next)
		var b []byte
		if first > next {
			b = append(b, "event: reset\ndata: {}\n\n"...)
		}
		for i, e := range list {
			if f.matches(e) {
				b = fmt.Appendf(b, "id: %s-%d\nevent: %s\ndata: %s\n\n", s.epoch, first+uint64(i)+1, e.header, e.body)
			}
		}
		next = first + uint64(len(list))
		if b != nil && out.flush(b) != nil {
			return
		}
		select {
		case <-more:
		case <-alive.C:
			if out.flush([]byte(": \n\n")) != nil {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// flushWriter writes to an HTTP response and flushes after each write.
type flushWriter struct {
	w  http.ResponseWriter
	rc *http.ResponseController
}

func (o flushWriter) flush(b []byte) error {
	// The error is ignored because some ResponseWriters do not support deadlines.
	o.rc.SetWriteDeadline(time.Now().Add(eventTimeout))
	if _, err := o.w.Write(b); err != nil {
		return err
	}
	return o.rc.Flush()
}

// filter selects the events that one client receives. A nil field does not restrict the selection.
type filter struct {
	types, applications, processes, identifiers []string
	visible                                     func(body []byte) bool
}

func newFilter(q url.Values) (*filter, error) {
	list := func(name string) (all []string) {
		for _, value := range q[name] {
			all = append(all, strings.Split(value, ",")...)
		}
		return all
	}
	f := &filter{applications: list("application"), processes: list("process"), identifiers: list("identifier")}
	for _, word := range list("type") {
		aliased, isAlias := typeAliases[word]
		if !isAlias && !slices.Contains(eventTypes, word) {
			return nil, fmt.Errorf("INCORRECT_PARAMETERS: type: %s is not one of %s, state, statistics, all", word,
				strings.Join(eventTypes, ", "))
		}
		f.types = append(append(f.types, word), aliased...)
	}
	return f, nil
}

func (f *filter) matches(e *event) bool {
	if e.header == "" || f.types != nil && !slices.Contains(f.types, e.header) {
		return false
	}
	if f.visible != nil && !f.visible(e.body) {
		return false
	}
	if f.applications == nil && f.processes == nil && f.identifiers == nil {
		return true
	}
	e.parse.Do(func() { _ = json.Unmarshal(e.body, &e.subject) }) // An invalid body leaves all fields empty.
	subject := &e.subject
	application := cmp.Or(subject.Application, subject.Group)
	process := cmp.Or(subject.Process, subject.Name)
	named := subject.Namespec
	if group, name, ok := strings.Cut(subject.Namespec, ":"); ok {
		application = group
		process = name
	} else if named != "" {
		application = named
		process = named
	}
	matchesAny := func(wanted []string, values ...string) bool {
		return wanted == nil || slices.ContainsFunc(values, func(v string) bool {
			return v != "" && slices.Contains(wanted, v)
		})
	}
	return matchesAny(f.applications, application) && matchesAny(f.processes, process, application+":"+process) &&
		(matchesAny(f.identifiers, subject.Identifiers...) || matchesAny(f.identifiers, subject.Identifier, subject.Nick))
}

// openAPIOperation returns the description of GET /events for the OpenAPI document.
func (s *Stream) openAPIOperation() rpc.Map {
	var parameters []any
	for _, p := range []struct{ name, doc, example string }{
		{
			name: "type",
			doc: "kinds of events: " + strings.Join(eventTypes, ", ") +
				", state, statistics or all; separate several with commas",
			example: "process",
		},
		{name: "application", doc: "names of applications", example: "shop"},
		{name: "process", doc: "names or namespecs of processes", example: "shop:cart"},
		{name: "identifier", doc: "identifiers or nicks of instances", example: "node_a"},
	} {
		parameters = append(parameters, object("name", p.name, "in", "query", "description", p.doc, "schema",
			object("type", "string"), "example", p.example))
	}
	return object("tags", []any{"supvisors"}, "operationId", "get_events", "summary",
		"Stream changes as server-sent events.",
		"parameters", append(parameters, object("name", "Last-Event-ID", "in", "header", "description",
			"id of the last event that was seen",
			"schema", object("type", "string"))),
		"responses", object("200", object("description", "the events", "content",
			object("text/event-stream", object("schema", object("type", "string"))))))
}
