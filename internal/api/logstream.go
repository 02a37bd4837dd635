package api

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// LogsPath is the URL path that streams the merged logs of many processes to clients. PeerLogsPath is the path
// on which a node streams its local logs to other nodes.
const (
	LogsPath     = "/ops/logs"
	PeerLogsPath = "/cluster/logs"
)

// Logs returns the HTTP handler that streams the merged logs of many processes. The response is plain text, or
// one JSON object per line with format=json. With follow=true it continues with new lines. The other query
// parameters are the options of the ops.logs method.
func Logs(table *rpc.Table, deps Deps) http.Handler {
	o := newOperations(deps)
	o.table = table
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := &logStream{operations: o, response: w, peer: r.URL.Path == PeerLogsPath}
		s.out = bufio.NewWriterSize(flushingWriter{w: w, isPeer: s.peer}, 64<<10)
		query, err := s.readQuery(w, r)
		if err == nil {
			err = s.parseStreamOptions(query)
		}
		if err != nil {
			writeHTTPFault(w, faults.From(err))
			return
		}
		targets, q, err := s.parseQuery(r.Context(), query)
		if err != nil {
			writeHTTPFault(w, o.addGroupHint(r.Context(), faults.From(err)))
			return
		}
		kind := "text/plain; charset=utf-8"
		if s.json {
			kind = "application/x-ndjson"
		}
		w.Header().Set("Content-Type", kind)
		w.Header().Set("Cache-Control", "no-store")
		// This header stops a reverse proxy from buffering the stream.
		w.Header().Set("X-Accel-Buffering", "no")
		if s.follows {
			s.began = timestampAfter(o.marks.Cutoff())
			s.positions.begin(o.history.Node(), startOf(q, s.began))
			header := s.positions.values()
			header.Set(o.history.Node(), s.began)
			w.Header().Set(rpc.ResumeTrailer, header.Encode())
		}
		if len(targets) == 0 {
			if s.peer {
				// A long search must not look like a node that does not respond. A failure recurs in the next write.
				_ = http.NewResponseController(w).Flush()
			}
			err = s.writeLocal(r.Context(), q)
		} else {
			err = s.writeMerged(r.Context(), targets, query, q)
		}
		if rejection := s.rejection.Load(); rejection != nil && errors.Is(err, rejection) {
			writeHTTPFault(w, rejection)
			return
		}
		isReplaced := context.Cause(r.Context()) == rpc.ErrTryAgain
		if err == nil || isReplaced {
			err = s.flush()
		}
		if isReplaced {
			w.Header().Set(http.TrailerPrefix+rpc.ResumeTrailer, s.positions.values().Encode())
		}
		if err != nil && r.Context().Err() == nil {
			// Aborting the connection shows the client that the response is incomplete.
			panic(http.ErrAbortHandler)
		}
	})
}

// flushingWriter flushes the HTTP response after every write.
type flushingWriter struct {
	w http.ResponseWriter
	// isPeer turns the timeout of writes off. A peer pauses for as long as it passes on the older lines of other nodes.
	isPeer bool
}

func (f flushingWriter) Write(p []byte) (int, error) {
	if !f.isPeer {
		return len(p), rpc.Write(f.w, p)
	}
	n, err := f.w.Write(p)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(f.w).Flush()
}

// logStream holds the state of one streamed log response.
type logStream struct {
	*operations
	// response is nil for the local part of a merged stream.
	response http.ResponseWriter
	// rejection is the FORBIDDEN fault of a node that rejected the caller. It becomes the response if no other
	// node sends a log stream.
	rejection atomic.Pointer[rpc.Fault]

	peer, json, follows bool
	// nodes is the value of the option nodes.
	nodes []any
	// unread has a key for each node that was already reported to the client as unreadable.
	unread sync.Map
	// began is the time at which a followed stream began.
	began     string
	positions logPositions

	// mu guards out and encoder while several goroutines forward live lines from different nodes.
	mu      sync.Mutex
	out     *bufio.Writer
	encoder lineEncoder
	// flushesEachLine is true once the existing lines were sent and the stream follows new output.
	flushesEachLine bool
	// unsentCount is the Count that the next line to a peer carries, or 0.
	unsentCount int
}

// timestampAfter returns the log timestamp that is one microsecond later than t.
func timestampAfter(t time.Time) string {
	return t.Add(time.Microsecond).UTC().Format(output.TimeFormat)
}

// readQuery returns the query of the request, with one value for each name.
func (s *logStream) readQuery(w http.ResponseWriter, r *http.Request) (url.Values, error) {
	if s.peer {
		return r.URL.Query(), nil // The node that the client has called has checked the request.
	}
	var names, lists []string
	m, _ := s.table.Lookup("ops.logs") // The method is always registered together with this handler.
	for _, member := range m.Params[0].Members {
		names = append(names, member.Name)
		if member.Kind == rpc.Array {
			lists = append(lists, member.Name)
		}
	}
	return readQueryOptions(w, r, append(names, "format", "follow", "resume"), lists)
}

// parseStreamOptions parses the query parameters that control how lines are sent, and removes them from query.
func (s *logStream) parseStreamOptions(query url.Values) error {
	for name, words := range map[string][]string{"format": {"", "text", "json"}, "follow": {"", "false", "true"}} {
		if value := query.Get(name); !slices.Contains(words, value) {
			return rpc.NewFault(rpc.IncorrectParameters,
				fmt.Sprintf("%s: %q is neither %s nor %s", name, value, words[1], words[2]))
		}
	}
	s.json, s.follows = s.peer || query.Get("format") == "json", query.Get("follow") == "true"
	if err := s.positions.parse(query.Get("resume")); err != nil {
		return rpc.NewFault(rpc.IncorrectParameters, "resume: "+err.Error())
	}
	since := s.positions.resume(s.history.Node())
	if since != "" {
		query.Set("since", since)
		query.Del("n")
	}
	for _, own := range []string{"format", "follow", "resume", "for"} {
		query.Del(own)
	}
	return nil
}

// parseQuery parses the query parameters as options of ops.logs, and checks that the caller may access the
// named processes.
func (s *logStream) parseQuery(ctx context.Context, query url.Values) (targets []topology.Target, q output.Query, err error) {
	members := rpc.Map{}
	for name, values := range query {
		members = append(members, rpc.Member{Name: name, Value: values[0]})
	}
	// The lookup cannot fail, because ops.logs is always registered together with this handler.
	m, _ := s.table.Lookup("ops.logs")
	a, err := m.Bind(members)
	if err != nil {
		return nil, q, err
	}
	if client := caller.From(ctx); client.Programs != "" {
		if _, err := s.checkScope(client, m, a); err != nil {
			return nil, q, err
		}
	}
	s.nodes = param.Option[[]any](a, nodesMember.Name)
	initial := s.initialNodes()
	options := a.Struct(0)
	options[slices.IndexFunc(options, func(m rpc.Member) bool { return m.Name == nodesMember.Name })].Value = initial
	a, err = m.Bind(s.expandFormerNames(ctx, a))
	if err != nil {
		return nil, q, err
	}
	if len(initial) > 0 {
		targets, err = s.operations.nodes.ResolveTargets(initial)
		if err != nil {
			return nil, q, err
		}
	}
	q, err = s.logQuery(a)
	return targets, q, err
}

// initialNodes returns the nodes that the response waits for before its first line. If a followed stream names nodes
// and also "all", the other peers join when they respond, so that a node that hangs delays nothing.
func (s *logStream) initialNodes() []any {
	named := slices.DeleteFunc(slices.Clone(s.nodes), func(name any) bool { return name == "all" })
	if s.follows && len(named) > 0 && len(named) < len(s.nodes) {
		return append(named, s.history.Node())
	}
	return s.nodes
}

// writeLocal writes the log lines of the local node.
func (s *logStream) writeLocal(ctx context.Context, q output.Query) error {
	if s.peer {
		q.OnCount = func(count int) { s.unsentCount = count }
	}
	if !s.follows {
		return s.logs(ctx).Each(ctx, q, s.write)
	}
	return s.follow(ctx, q, s.write, func() error {
		if s.peer {
			// An empty line separates existing from live lines. A write error is reported by the Flush below.
			s.out.WriteByte('\n')
		}
		return s.beginLiveLines()
	})
}

// beginLiveLines sends the existing lines of a followed stream. It sends the head of the response even if there are
// none, which tells the client that the search is over.
func (s *logStream) beginLiveLines() error {
	s.flushesEachLine = true
	if err := s.out.Flush(); err != nil || s.response == nil {
		return err
	}
	return rpc.Write(s.response, nil)
}

func (s *logStream) write(l *output.Line) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	isNew := !s.follows || s.positions.add(l)
	if !isNew {
		return nil
	}
	line := s.out.AvailableBuffer()
	switch {
	case s.unsentCount > 0:
		line, _ = json.Marshal(countedLine{Line: *l, Count: s.unsentCount}) // Encoding a line cannot fail.
		s.unsentCount = 0
	case s.json:
		line = s.encoder.append(line, l)
	default:
		line = append(line, strings.TrimSpace(l.Node+" "+l.Name)+" | "...)
		line = append(line, l.Text...)
	}
	_, err := s.out.Write(append(line, '\n'))
	if err == nil && s.flushesEachLine {
		err = s.out.Flush()
	}
	return err
}

func (s *logStream) flush() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.Flush()
}
