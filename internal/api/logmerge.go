package api

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/logjson"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// nodeLines reads the stream of log lines from one node.
type nodeLines struct {
	topology.Target
	scan    *bufio.Scanner
	decoder logjson.Decoder
	// next is the current line. It is nil at the end of the stream, and at the separator between existing and
	// live lines.
	next   *output.Line
	isDone bool
	// count is the number of existing lines that the stream has announced, or 0. See countedLine.
	count int
	// began is the node's time at the start of the stream. All older lines precede the separator.
	began string
	// resume returns the time from which a new request should continue after the stream has ended. It returns
	// "" if the stream cannot be resumed.
	resume func() string
	// close releases the stream.
	close func()
}

// maxUncountedBytes limits the memory for the lines that are read ahead from streams that have not announced their count.
const maxUncountedBytes = 16 << 20

// A connectFunc opens the log stream of a node.
type connectFunc func(topology.Target) (*nodeLines, error)

// writeMerged writes the log lines of several nodes, merged by time. It opens one stream for each node, and
// writes a notice for each node that it cannot read.
func (s *logStream) writeMerged(ctx context.Context, targets []topology.Target, query url.Values, q output.Query) error {
	// The streams must outlive ctx, because the local node sends its last lines after ctx is canceled.
	open, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	query.Del(nodesMember.Name)
	if len(q.Names) > 0 {
		query.Set(namesMember.Name, rpc.JoinList(patternsForPeers(q.Names)))
	}
	if s.follows {
		query.Set("follow", "true")
	}
	connect := func(t topology.Target) (*nodeLines, error) { return s.openNodeLines(ctx, open, t, query, q) }
	all := make([]*nodeLines, len(targets))
	failures := make([]error, len(targets))
	var requests sync.WaitGroup
	for i, t := range targets {
		requests.Go(func() { all[i], failures[i] = connect(t) })
	}
	requests.Wait()
	all = slices.DeleteFunc(all, func(n *nodeLines) bool { return n == nil })
	if rejection := s.rejection.Load(); rejection != nil && len(all) == 0 {
		return rejection
	}
	for i, t := range targets {
		if err := s.reportUnread(t.Name, failures[i]); err != nil {
			return err
		}
	}
	if err := s.merge(all, q.Limit); err != nil || !s.follows {
		return err
	}
	if err := s.beginLiveLines(); err != nil {
		return err
	}
	return s.followNodes(ctx, all, s.began, connect)
}

// patternsForPeers turns the literal names in a list into patterns, which a node accepts even if it has no such process.
func patternsForPeers(names pattern.List) (list []string) {
	for _, text := range names {
		name, isExclusion := strings.CutPrefix(text, "!")
		if !pattern.Is(name) && !strings.Contains(name, `\`) {
			name = pattern.Exact(name)
		}
		if isExclusion {
			name = "!" + name
		}
		list = append(list, name)
	}
	return list
}

// reportUnread writes a notice that the logs of a node cannot be read, once for each outage. It does nothing if failure
// is nil or only means that the request has ended.
func (s *logStream) reportUnread(nick string, failure error) error {
	if failure == nil || errors.Is(failure, context.Canceled) || errors.Is(failure, rpc.ErrTryAgain) {
		return nil
	}
	if _, isKnown := s.unread.LoadOrStore(nick, true); isKnown {
		return nil
	}
	failure = secret.StripURL(failure) // The URL between the nodes means nothing to the user.
	return s.write(new(unreadNodeLine(nick, failure.Error())))
}

// openNodeLines opens the log stream of one node. The stream is closed when the context open is canceled.
func (s *logStream) openNodeLines(
	ctx, open context.Context, t topology.Target, query url.Values, q output.Query,
) (*nodeLines, error) {
	if t.Problem != "" {
		return nil, errors.New(t.Problem)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	n := &nodeLines{Target: t}
	var body io.ReadCloser
	if t.Identifier == "" {
		r, w := io.Pipe()
		local := &logStream{
			operations: s.operations,
			peer:       true,
			json:       true,
			follows:    s.follows,
			out:        bufio.NewWriterSize(w, 64<<10),
		}
		go func() {
			err := local.writeLocal(ctx, q)
			w.CloseWithError(cmp.Or(err, local.flush()))
		}()
		body, n.resume = r, func() string { return local.positions.resume(s.history.Node()) }
		n.began = s.began
	} else {
		go s.cancelWhenLost(ctx, cancel, t)
		resp, err := s.requestLines(ctx, t, query)
		if err != nil {
			cancel(nil)
			return nil, err
		}
		s.unread.Delete(t.Name)
		n.began = parseResumeTime(resp.Header)
		s.positions.begin(t.Name, startOf(q, n.began))
		body, n.resume = resp.Body, func() string { return parseResumeTime(resp.Trailer) }
	}
	stop := context.AfterFunc(open, func() { body.Close() })
	n.close = func() {
		stop()
		cancel(nil)
		body.Close()
	}
	n.begin(body)
	return n, nil
}

// begin reads the first line of a stream.
func (n *nodeLines) begin(stream io.Reader) {
	n.scan = bufio.NewScanner(stream)
	// JSON escapes a control character with six bytes, so the buffer must be a multiple of the line limit.
	n.scan.Buffer(nil, 8*logfile.MaxLine)
	n.read()
}

// requestLines asks a peer for its log lines, from its resume time on if it has one.
func (s *logStream) requestLines(ctx context.Context, peer topology.Target, query url.Values) (*http.Response, error) {
	since := s.positions.resume(peer.Name)
	if since != "" {
		query = maps.Clone(query)
		query.Set("since", since)
		query.Del("n")
	}
	resp, err := s.cluster.Request(ctx, http.MethodGet, peer.Identifier, PeerLogsPath+"?"+query.Encode(), nil)
	if err != nil || resp.StatusCode == http.StatusOK {
		return resp, err
	}
	defer resp.Body.Close()
	if err := node.Forbidden(resp); err != nil {
		s.rejection.Store(rpc.AsFault(err))
		return nil, err
	}
	return nil, errors.New("it answers " + resp.Status)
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
		if l, err := decodeJSONLine(&n.decoder, n.scan.Bytes()); err == nil {
			n.next = &l.Line
			n.count = max(n.count, l.Count)
		}
	}
}

// existingLines is the part of a node's stream before its live lines.
type existingLines struct {
	*nodeLines
	// ahead holds the lines that precede nodeLines.next.
	ahead []*output.Line
	// spool is nil, or the file from which nodeLines now reads.
	spool *os.File
}

// peek returns the next line, or nil at the end.
func (e *existingLines) peek() *output.Line {
	if len(e.ahead) > 0 {
		return e.ahead[0]
	}
	return e.next
}

func (e *existingLines) advance() {
	if len(e.ahead) > 0 {
		e.ahead = e.ahead[1:]
	} else {
		e.read()
	}
}

// countLines returns the number of lines, without notices. A resumed stream and a node of the previous release announce
// no count, so their lines are read ahead, into a file once they need more than budget bytes.
func (e *existingLines) countLines(budget int) (count int, err error) {
	if e.count > 0 {
		return e.count, nil
	}
	for e.next != nil && budget > 0 {
		if !e.next.IsNotice() {
			count++
		}
		budget -= resultSize(e.next)
		e.ahead = append(e.ahead, e.next)
		e.read()
	}
	if e.next == nil {
		return count, nil
	}
	spooled, err := e.spoolRest()
	return count + spooled, err
}

// spoolRest moves the remaining lines to a temporary file, and returns their number. After an error they are skipped.
func (e *existingLines) spoolRest() (count int, err error) {
	if e.spool, err = os.CreateTemp("", "supvisors-logs-"); err == nil {
		err = os.Remove(e.spool.Name())
	}
	w := bufio.NewWriter(e.spool)
	for ; e.next != nil; e.read() {
		if !e.next.IsNotice() {
			count++
		}
		if err == nil {
			_, err = fmt.Fprintf(w, "%s\n", e.scan.Bytes())
		}
	}
	if err = cmp.Or(err, w.Flush()); err != nil {
		return 0, err
	}
	e.nodeLines = &nodeLines{Target: e.Target}
	e.begin(io.NewSectionReader(e.spool, 0, math.MaxInt64))
	return count, nil
}

// merge writes the existing lines of all nodes, oldest first. If limit is not negative, it writes only the
// newest limit lines in total. Notices do not count toward the limit.
func (s *logStream) merge(all []*nodeLines, limit int) error {
	streams, total := make([]*existingLines, len(all)), 0
	for i, n := range all {
		streams[i] = &existingLines{nodeLines: n}
		if limit < 0 {
			continue
		}
		count, failure := streams[i].countLines(maxUncountedBytes / len(all))
		if spool := streams[i].spool; spool != nil {
			defer spool.Close()
		}
		if err := s.reportUnread(n.Name, failure); err != nil {
			return err
		}
		total += count
	}
	if err := s.reportBroken(all); err != nil {
		return err
	}
	surplus := total - max(limit, 0)
	for {
		var first *existingLines
		for _, e := range streams {
			if e.peek() != nil && (first == nil || e.peek().Time < first.peek().Time) {
				first = e
			}
		}
		if first == nil {
			return s.reportBroken(all)
		}
		if line := first.peek(); surplus > 0 && !line.IsNotice() {
			surplus--
		} else if err := s.write(line); err != nil {
			return err
		}
		first.advance()
	}
}

// reportBroken writes a notice for each stream that has ended with an error.
func (s *logStream) reportBroken(all []*nodeLines) error {
	for _, n := range all {
		if err := s.reportUnread(n.Name, n.scan.Err()); err != nil {
			return err
		}
	}
	return nil
}
