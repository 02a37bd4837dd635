package api

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// nodeLines are those of one node, as they come.
type nodeLines struct {
	target
	scan *bufio.Scanner
	next *output.Line // nil when there are no more, or not yet
	over bool
	// resume returns, when the lines are over, from when on another request has more; "" for never.
	resume func() string
}

// nodes writes the lines of several nodes, merged by time. Each node sends one stream. Who does not answer is left out.
func (s *logStream) nodes(ctx context.Context, targets []target, query url.Values, q output.Query) error {
	open, end := context.WithCancel(context.WithoutCancel(ctx)) // this node sends its last lines after the end of ctx
	defer end()
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	query.Del(nodesMember.Name)
	if names := query.Get(namesMember.Name); names != "" {
		var list []string
		for _, name := range rpc.SplitList(names) {
			list = append(list, s.anywhere(strings.TrimSpace(name)))
		}
		query.Set(namesMember.Name, rpc.JoinList(list))
	}
	if s.follows {
		query.Set("follow", "true")
	}
	ask := func(t target) *nodeLines { return s.linesOf(ctx, open, t, query, q) }
	all := make([]*nodeLines, len(targets))
	var asking sync.WaitGroup
	for i, t := range targets {
		asking.Go(func() { all[i] = ask(t) })
	}
	asking.Wait()
	all = slices.DeleteFunc(all, func(n *nodeLines) bool { return n == nil })
	if refusal := s.refusal.Load(); refusal != nil && len(all) == 0 {
		return refusal
	}
	if err := s.merge(all, q.Most); err != nil || !s.follows {
		return err
	}
	s.eager = true
	if err := s.out.Flush(); err != nil {
		return err
	}
	failed := make(chan error, len(all))
	for _, n := range all {
		go func() { failed <- s.copyLines(ctx, n, ask) }()
	}
	for range all {
		if err := <-failed; err != nil {
			return err
		}
	}
	return nil
}

// copyLines writes the lines of a node as they come. When the daemon there changes, it asks the next one.
func (s *logStream) copyLines(ctx context.Context, n *nodeLines, ask func(target) *nodeLines) error {
	for t, last := n.target, ""; ; n = ask(t) {
		for ; n != nil && !n.over; n.read() {
			if n.next == nil {
				continue // those that have just come are next
			}
			if err := s.write(n.next); err != nil {
				return err
			}
			last = n.next.Time
		}
		since := ""
		if n != nil {
			since = n.resume()
		}
		if at, err := time.Parse(output.TimeFormat, last); since == "" && ctx.Err() != nil && err == nil {
			since = after(at)
		}
		s.resumeAt(t.name, since)
		if ctx.Err() != nil {
			return nil
		}
		if since == "" {
			return s.write(&output.Line{Node: t.name, Text: "(its lines have ended)"})
		}
	}
}

// linesOf asks one node; nil is no answer. The lines can be read as long as open lasts.
func (s *logStream) linesOf(ctx, open context.Context, t target, query url.Values, q output.Query) *nodeLines {
	if t.trouble != "" {
		return nil
	}
	n := &nodeLines{target: t}
	var body io.ReadCloser
	if t.identifier == "" {
		r, w := io.Pipe()
		own := &logStream{
			operations: s.operations,
			peer:       true,
			json:       true,
			follows:    s.follows,
			out:        bufio.NewWriterSize(w, 64<<10),
			resume:     url.Values{},
		}
		go func() {
			err := own.here(ctx, q)
			if err == nil {
				err = own.out.Flush()
			}
			w.CloseWithError(err)
		}()
		body, n.resume = r, func() string { return own.resumesAt(s.history.Node()) }
	} else {
		if since := s.resumesAt(t.name); since != "" {
			query = maps.Clone(query)
			query.Set("since", since)
			query.Del("n")
		}
		resp, err := s.cluster.Request(ctx, http.MethodGet, t.identifier, PeerLogsPath+"?"+query.Encode(), nil)
		if err != nil {
			return nil
		}
		if resp.StatusCode != http.StatusOK {
			if err := node.Forbidden(resp); err != nil {
				s.refusal.Store(rpc.AsFault(err))
			}
			resp.Body.Close()
			return nil
		}
		s.resumeAt(t.name, oneOf(resp.Header))
		body, n.resume = resp.Body, func() string { return oneOf(resp.Trailer) }
	}
	context.AfterFunc(open, func() { body.Close() })
	n.scan = bufio.NewScanner(body)
	n.scan.Buffer(nil, 8*logfile.MaxLine) // a control character takes six bytes in JSON
	n.read()
	return n
}

// oneOf returns the moment that a node names for its own lines.
func oneOf(h http.Header) (since string) {
	resume, _ := url.ParseQuery(h.Get(rpc.ResumeTrailer)) // a node has it right, or has none
	for node := range resume {
		since = resume.Get(node)
	}
	return since
}

// read gets the next line. There is none at the end, and at the empty line that stands before those that come.
func (n *nodeLines) read() {
	n.next = nil
	n.over = !n.scan.Scan()
	if !n.over && len(n.scan.Bytes()) > 0 {
		var l output.Line
		if json.Unmarshal(n.scan.Bytes(), &l) == nil {
			n.next = &l
		}
	}
}

// merge writes the lines that there are, oldest first, and of all nodes together the newest so many.
func (s *logStream) merge(all []*nodeLines, most int) error {
	var newest []output.Line
	for {
		var first *nodeLines
		for _, n := range all {
			if n.next != nil && (first == nil || n.next.Time < first.next.Time) {
				first = n
			}
		}
		if first == nil {
			break
		}
		if most < 0 || first.next.Name == "" { // what no process has written is not among the newest lines
			if err := s.write(first.next); err != nil {
				return err
			}
		} else {
			newest = append(newest, *first.next)
		}
		first.read()
	}
	newest = newest[max(0, len(newest)-max(most, 0)):]
	for i := range newest {
		if err := s.write(&newest[i]); err != nil {
			return err
		}
	}
	return nil
}
