package gossip

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"sort"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// keepAlive is how long a stream is without entries before it carries a blank line. A node in a cluster has a tick to tell more often.
	keepAlive = 6 * time.Second
	// writeTimeout is how long a reader may take to accept a page before it is cut off. It then resumes or starts again.
	writeTimeout = 30 * time.Second
	// snapshotTries is how often in a row a reader may be too slow for its snapshot before it is cut off.
	snapshotTries = 3
)

var (
	errSlowReader = errors.New("the reader is too slow even for snapshots")
	errClosed     = errors.New("the node is shutting down")
	errReplaced   = errors.New("the peer has opened another stream")
)

// events serves a Log at /cluster/events to the other nodes: one stream per peer, the newest one counts. Two hosts with one name do not cut
// each other off.
type events struct {
	log    *Log
	trust  *Trust
	allow  func(name string) bool
	logger *slog.Logger

	mu      sync.Mutex
	readers map[reader]*stream
}

func newEvents(log *Log, trust *Trust, allow func(string) bool, logger *slog.Logger) *events {
	return &events{log: log, trust: trust, allow: allow, logger: logger, readers: map[reader]*stream{}}
}

// ServeHTTP answers GET /cluster/events?epoch=E&from=N&run=R to the run R of another node: entries from number N on if this is run E of the node and they are kept,
// else a snapshot and what follows. A node that said goodbye answers 410. With joinCheckParam, it only answers whether the sender
// would be let in. With heartbeatParam, an idle stream carries a blank line at that interval.
func (e *events) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet {
		w.Header().Set("Allow", http.MethodGet)
		http.Error(w, "GET only", http.StatusMethodNotAllowed)
		return
	}
	from := PeerOf(r.Context())
	if !e.allow(from) {
		e.trust.refuse(w, r, http.StatusForbidden, fmt.Errorf("node %s is not configured here", from), e.logger)
		return
	}
	if closed, bye := e.log.ended(); closed {
		status := http.StatusServiceUnavailable
		if bye {
			status = http.StatusGone
		}
		http.Error(w, errClosed.Error(), status)
		return
	}
	q := r.URL.Query()
	if q.Has(joinCheckParam) {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	next, _ := strconv.ParseUint(q.Get("from"), 10, 64)
	s := &stream{log: e.log, w: w, rc: http.NewResponseController(w), cancel: cancel}
	s.next.Store(next)
	s.heartbeat = parseHeartbeat(q.Get(heartbeatParam))
	if s.heartbeat > 0 {
		w.Header().Set(headerHeartbeat, strconv.FormatInt(s.heartbeat.Milliseconds(), 10))
	}
	defer e.enter(reader{from, q.Get("run")}, s)()
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set(headerEpoch, e.log.Epoch)
	err := s.run(ctx, !e.log.resumable(q.Get("epoch"), next))
	e.logger.Debug("event stream ended", "peer", from, "next", s.next.Load(), "error", err)
}

// enter makes the stream the one of its peer and returns what is to be called at its end.
func (e *events) enter(from reader, s *stream) (leave func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if old := e.readers[from]; old != nil {
		old.cancel(errReplaced)
	}
	e.readers[from] = s
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.readers[from] == s {
			delete(e.readers, from)
		}
	}
}

// followers returns how far the peers that follow the log are behind it, by name.
func (e *events) followers() []Reader {
	head := e.log.Head()
	e.mu.Lock()
	defer e.mu.Unlock()
	list := make([]Reader, 0, len(e.readers))
	for from, s := range e.readers {
		list = append(list, Reader{from.name, head + 1 - min(s.next.Load(), head+1)})
	}
	sort.Slice(list, func(i, j int) bool { return list[i].Name < list[j].Name })
	return list
}

// reads reports whether a peer follows the log.
func (e *events) reads(name string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for from := range e.readers {
		if from.name == name {
			return true
		}
	}
	return false
}

// reader is who follows the log: a name, and the run of the node that has it.
type reader struct{ name, run string }

// stream writes the log to one reader.
type stream struct {
	log    *Log
	w      io.Writer
	rc     *http.ResponseController
	cancel context.CancelCauseFunc
	next   atomic.Uint64 // number of the entry to be written next; only the stream changes it

	heartbeat time.Duration // the interval that the reader has asked for; 0 for none
}

func (s *stream) run(ctx context.Context, snapshot bool) error {
	if err := s.rc.SetReadDeadline(time.Time{}); err != nil {
		return err
	}
	if err := s.write(nil); err != nil { // the reader wants to know that it is connected
		return err
	}
	interval := cmp.Or(s.heartbeat, keepAlive)
	alive := time.NewTicker(interval)
	defer alive.Stop()
	for tries := 0; ; {
		if snapshot {
			if tries++; tries > snapshotTries {
				return errSlowReader
			}
			if err := s.writeSnapshot(ctx); err != nil {
				return err
			}
		}
		p := s.log.read(s.next.Load())
		if snapshot = p.gone; snapshot {
			continue
		}
		if len(p.lines) > 0 {
			if err := s.write(bytes.Join(p.lines, nil)); err != nil {
				return err
			}
			tries = 0
			s.next.Add(uint64(len(p.lines)))
			alive.Reset(interval)
			continue
		}
		if p.closed {
			return s.end(p.bye)
		}
		select {
		case <-p.changed:
		case <-alive.C:
			if err := s.write([]byte("\n")); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (s *stream) writeSnapshot(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	stopHeartbeats := s.startHeartbeats()
	whole, err := s.log.snapshots.get(ctx, s.log.Head())
	stopHeartbeats()
	if err != nil {
		return err
	}
	s.next.Store(whole.seq + 1)
	return s.write(whole.line)
}

// startHeartbeats sends heartbeats while the stream waits for a busy node. The caller must not write to the stream
// until stop has returned.
func (s *stream) startHeartbeats() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var sender sync.WaitGroup
	if s.heartbeat > 0 {
		sender.Go(func() {
			for {
				wait(ctx, s.heartbeat)
				if ctx.Err() != nil || s.write([]byte("\n")) != nil {
					return
				}
			}
		})
	}
	return func() {
		cancel()
		sender.Wait()
	}
}

func (s *stream) end(bye bool) error {
	if !bye {
		return nil
	}
	b, err := line{Bye: true}.encode()
	if err != nil {
		return err
	}
	return s.write(b)
}

func (s *stream) write(text []byte) error {
	if err := s.rc.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	if _, err := s.w.Write(text); err != nil {
		return err
	}
	return s.rc.Flush()
}
