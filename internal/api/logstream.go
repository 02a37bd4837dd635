package api

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// LogsPath is where the lines of many logs are served as they are read, and PeerLogsPath where a node serves its own to its peers.
const (
	LogsPath     = "/ops/logs"
	PeerLogsPath = "/cluster/logs"
)

// Logs serves the lines of many logs: text, or with format=json an object a line; with follow=true also those that come. The other parameters are those
// of ops.logs.
func Logs(table *rpc.Table, deps Deps) http.Handler {
	o := newOperations(deps)
	o.table = table
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		s := &logStream{operations: o, out: bufio.NewWriterSize(flushing{w}, 64<<10), peer: r.URL.Path == PeerLogsPath}
		if err := s.form(query); err != nil {
			refuseLogs(w, asFault(err))
			return
		}
		targets, q, err := s.read(r.Context(), query)
		if err != nil {
			refuseLogs(w, o.aboutGroup(r.Context(), asFault(err)))
			return
		}
		kind := "text/plain; charset=utf-8"
		if s.json {
			kind = "application/x-ndjson"
		}
		w.Header().Set("Content-Type", kind)
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Accel-Buffering", "no") // a proxy in front must not hold lines back
		if s.follows {
			s.resumeAt(o.history.Node(), after(o.marks.Now()))
			w.Header().Set(rpc.ResumeTrailer, s.resume.Encode())
		}
		if len(targets) == 0 {
			err = s.here(r.Context(), q)
		} else {
			err = s.nodes(r.Context(), targets, query, q)
		}
		if refusal := s.refusal.Load(); refusal != nil && errors.Is(err, refusal) {
			refuseLogs(w, refusal)
			return
		}
		if context.Cause(r.Context()) == rpc.ErrTryAgain {
			w.Header().Set(http.TrailerPrefix+rpc.ResumeTrailer, s.resume.Encode())
		}
		if err == nil {
			err = s.out.Flush()
		}
		if err != nil && r.Context().Err() == nil {
			panic(http.ErrAbortHandler) // the client sees that the lines are not complete
		}
	})
}

// refuseLogs answers a request that cannot be begun, as the other routes do.
func refuseLogs(w http.ResponseWriter, err error) {
	fault := rpc.AsFault(err)
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Supvisors-Fault", rpc.FaultName(fault.Code))
	status := http.StatusBadRequest
	if fault.Code == rpc.Forbidden {
		status = http.StatusForbidden
	}
	w.WriteHeader(status)
	data, _ := rpc.AppendJSON(nil, rpc.Map{{Name: "message", Value: fault.Text}, {Name: "code", Value: fault.Code}}) // texts have a form
	w.Write(append(data, '\n'))                                                                                      // an error means that nobody is left to be told
}

// flushing sends what is written at once.
type flushing struct{ w http.ResponseWriter }

func (f flushing) Write(p []byte) (int, error) { return len(p), rpc.Write(f.w, p) }

// logStream is one answer.
type logStream struct {
	*operations
	// refusal is the FORBIDDEN fault of a node that refused the caller. It is the response if no other node has lines.
	refusal atomic.Pointer[rpc.Fault]

	peer, json, follows bool

	mu     sync.Mutex // of those who write the lines of several nodes as they come
	out    *bufio.Writer
	eager  bool       // each line is sent at once
	resume url.Values // by node, from when on the next request has the lines that this one has not sent
}

// after returns the moment behind another one, as lines have it.
func after(t time.Time) string { return t.Add(time.Microsecond).UTC().Format(output.TimeFormat) }

// resumeAt notes from when on the next request has more lines of a node; "" changes nothing.
func (s *logStream) resumeAt(node, since string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if since != "" {
		s.resume.Set(node, since)
	}
}

func (s *logStream) resumesAt(node string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.resume.Get(node)
}

// form reads the parameters that say how the lines are sent, and takes them out.
func (s *logStream) form(query url.Values) error {
	for name, words := range map[string][]string{"format": {"", "text", "json"}, "follow": {"", "false", "true"}} {
		if value := query.Get(name); !slices.Contains(words, value) {
			return rpc.NewFault(rpc.IncorrectParameters,
				fmt.Sprintf("%s: %q is neither %s nor %s", name, value, words[1], words[2]))
		}
	}
	s.json, s.follows = s.peer || query.Get("format") == "json", query.Get("follow") == "true"
	var err error
	s.resume, err = url.ParseQuery(query.Get("resume"))
	if err != nil {
		return rpc.NewFault(rpc.IncorrectParameters, "resume: "+err.Error())
	}
	if since := s.resume.Get(s.history.Node()); since != "" {
		query.Set("since", since)
		query.Del("n")
	}
	for _, own := range []string{"format", "follow", "resume", "for"} {
		query.Del(own)
	}
	return nil
}

// read reads the parameters, which are those of ops.logs.
func (s *logStream) read(ctx context.Context, query url.Values) (targets []target, q output.Query, err error) {
	members := rpc.Map{}
	for name, values := range query {
		members = append(members, rpc.Member{Name: name, Value: values[0]})
	}
	m, _ := s.table.Lookup("ops.logs") // which is beside this handler
	a, err := m.Bind(members)
	if err != nil {
		return nil, q, err
	}
	if who := caller.From(ctx); who.Programs != "" {
		if _, err := s.permit(who, m, a); err != nil {
			return nil, q, err
		}
	}
	if names := member[[]any](a, nodesMember.Name); len(names) > 0 {
		targets, err = s.targets(names)
		if err != nil {
			return nil, q, err
		}
	}
	q, err = s.logQuery(a)
	return targets, q, err
}

// here writes the lines of this node.
func (s *logStream) here(ctx context.Context, q output.Query) error {
	if !s.follows {
		return s.logs(ctx).Each(ctx, q, s.write)
	}
	return s.follow(ctx, q, s.write, func() error {
		if s.peer {
			s.out.WriteByte('\n') // an error shows with the next line
		}
		s.eager = true
		return s.out.Flush()
	})
}

func (s *logStream) write(l *output.Line) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var line []byte
	if s.json {
		line, _ = rpc.AppendJSON(nil, l) // texts have a form
	} else {
		line = []byte(strings.TrimSpace(l.Node+" "+l.Name) + " | " + l.Text)
	}
	_, err := s.out.Write(append(line, '\n'))
	if err == nil && s.eager {
		err = s.out.Flush()
	}
	return err
}
