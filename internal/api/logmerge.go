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

// nodeLines reads the stream of log lines from one node.
type nodeLines struct {
	target
	scan *bufio.Scanner
	// next is the current line. It is nil at the end of the stream, and at the separator between existing and
	// live lines.
	next   *output.Line
	isDone bool
	// resume returns the time from which a new request should continue after the stream has ended. It returns
	// "" if the stream cannot be resumed.
	resume func() string
}

// writeMerged writes the log lines of several nodes, merged by time. It opens one stream for each node, and
// skips nodes that do not respond.
func (s *logStream) writeMerged(ctx context.Context, targets []target, query url.Values, q output.Query) error {
	// The streams must outlive ctx, because the local node sends its last lines after ctx is canceled.
	open, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	query.Del(nodesMember.Name)
	if names := query.Get(namesMember.Name); names != "" {
		var list []string
		for _, name := range rpc.SplitList(names) {
			list = append(list, s.nameForPeers(strings.TrimSpace(name)))
		}
		query.Set(namesMember.Name, rpc.JoinList(list))
	}
	if s.follows {
		query.Set("follow", "true")
	}
	connect := func(t target) *nodeLines { return s.openNodeLines(ctx, open, t, query, q) }
	all := make([]*nodeLines, len(targets))
	var requests sync.WaitGroup
	for i, t := range targets {
		requests.Go(func() { all[i] = connect(t) })
	}
	requests.Wait()
	all = slices.DeleteFunc(all, func(n *nodeLines) bool { return n == nil })
	if rejection := s.rejection.Load(); rejection != nil && len(all) == 0 {
		return rejection
	}
	if err := s.merge(all, q.Limit); err != nil || !s.follows {
		return err
	}
	s.flushesEachLine = true
	if err := s.out.Flush(); err != nil {
		return err
	}
	failed := make(chan error, len(all))
	for _, n := range all {
		go func() { failed <- s.copyLines(ctx, n, connect) }()
	}
	for range all {
		if err := <-failed; err != nil {
			return err
		}
	}
	return nil
}

// copyLines forwards the live log lines of a node. If the node ends the stream with a resume time, as it does
// in an upgrade, copyLines reconnects.
func (s *logStream) copyLines(ctx context.Context, n *nodeLines, connect func(target) *nodeLines) error {
	for t, last := n.target, ""; ; n = connect(t) {
		for ; n != nil && !n.isDone; n.read() {
			if n.next == nil {
				// Skip the separator between existing and live lines.
				continue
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
			since = timestampAfter(at)
		}
		s.setResumeTime(t.name, since)
		if ctx.Err() != nil {
			return nil
		}
		if since == "" {
			return s.write(&output.Line{Node: t.name, Text: "(its lines have ended)"})
		}
	}
}

// openNodeLines opens the log stream of one node. It returns nil if the node does not respond. The stream is
// closed when the context open is canceled.
func (s *logStream) openNodeLines(ctx, open context.Context, t target, query url.Values, q output.Query) *nodeLines {
	if t.problem != "" {
		return nil
	}
	n := &nodeLines{target: t}
	var body io.ReadCloser
	if t.identifier == "" {
		r, w := io.Pipe()
		local := &logStream{
			operations: s.operations,
			peer:       true,
			json:       true,
			follows:    s.follows,
			out:        bufio.NewWriterSize(w, 64<<10),
			resume:     url.Values{},
		}
		go func() {
			err := local.writeLocal(ctx, q)
			if err == nil {
				err = local.out.Flush()
			}
			w.CloseWithError(err)
		}()
		body, n.resume = r, func() string { return local.resumeTime(s.history.Node()) }
	} else {
		if since := s.resumeTime(t.name); since != "" {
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
				s.rejection.Store(rpc.AsFault(err))
			}
			resp.Body.Close()
			return nil
		}
		s.setResumeTime(t.name, parseResumeTime(resp.Header))
		body, n.resume = resp.Body, func() string { return parseResumeTime(resp.Trailer) }
	}
	context.AfterFunc(open, func() { body.Close() })
	n.scan = bufio.NewScanner(body)
	// JSON escapes a control character with six bytes, so the buffer must be a multiple of the line limit.
	n.scan.Buffer(nil, 8*logfile.MaxLine)
	n.read()
	return n
}

// parseResumeTime extracts the resume time from the header or trailer of a peer's log response. It returns ""
// if there is none.
func parseResumeTime(h http.Header) (since string) {
	// A peer sends either a valid query string or nothing, so the error can be ignored.
	resume, _ := url.ParseQuery(h.Get(rpc.ResumeTrailer))
	for node := range resume {
		since = resume.Get(node)
	}
	return since
}

// read advances to the next line. It sets n.next to nil at the end of the stream, and at the empty line that
// separates existing from live lines.
func (n *nodeLines) read() {
	n.next = nil
	n.isDone = !n.scan.Scan()
	if !n.isDone && len(n.scan.Bytes()) > 0 {
		var l output.Line
		if json.Unmarshal(n.scan.Bytes(), &l) == nil {
			n.next = &l
		}
	}
}

// merge writes the existing lines of all nodes, oldest first. If limit is not negative, it writes only the
// newest limit lines in total.
func (s *logStream) merge(all []*nodeLines, limit int) error {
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
		// Notices from the daemon have no process name and do not count toward the limit.
		if limit < 0 || first.next.Name == "" {
			if err := s.write(first.next); err != nil {
				return err
			}
		} else {
			newest = append(newest, *first.next)
		}
		first.read()
	}
	newest = newest[max(0, len(newest)-max(limit, 0)):]
	for i := range newest {
		if err := s.write(&newest[i]); err != nil {
			return err
		}
	}
	return nil
}
