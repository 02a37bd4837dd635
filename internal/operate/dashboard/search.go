package dashboard

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"runtime"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// searchTime and maxFound limit the duration and the matches of one search request. The client can continue
	// with another request.
	searchTime, maxFound = 5 * time.Second, 500
	// maxFoundText is the maximum number of bytes that are sent of a matching line.
	maxFoundText = 8 << 10
	// searchReportInterval is how often a search sends its matches and its progress.
	searchReportInterval = 200 * time.Millisecond
	// searchSlice is the number of bytes after which a search yields the processor and checks its time limit.
	searchSlice = 64 << 10
	// maxSearches is the maximum number of concurrent searches. Further searches wait.
	maxSearches = 2
)

// search holds the parameters of a log search, which runs backward from the end of the log.
type search struct {
	process, channel string
	lines            *pattern.Matcher
	since, until     time.Time        // zero for no bound
	before           logfile.Position // position at which to continue; zero means the end of the log
}

// newSearch parses the search parameters of a query.
func newSearch(q url.Values) (s *search, err error) {
	s = &search{process: q.Get("process"), channel: q.Get("channel")}
	s.lines, err = newMatcher(q.Get("text"), q.Get("regex") != "")
	if err != nil {
		return nil, err
	}
	for name, into := range map[string]*time.Time{"since": &s.since, "until": &s.until} {
		if text := q.Get(name); text != "" {
			seconds, err := strconv.ParseFloat(text, 64)
			if err != nil || math.Abs(seconds) > 1e11 || math.IsNaN(seconds) {
				return nil, fmt.Errorf("%s: %q is not a time in seconds", name, text)
			}
			*into = time.UnixMicro(int64(seconds * 1e6))
		}
	}
	if text := q.Get("file"); text != "" {
		s.before.File, err = strconv.ParseUint(text, 10, 64)
		if err == nil {
			s.before.Offset, err = strconv.ParseInt(q.Get("before"), 10, 64)
		}
		if err != nil {
			return nil, fmt.Errorf("the parameters file and before do not name a place in a log: %w", err)
		}
	}
	return s, nil
}

// serveSearch streams a series of Found batches until the search ends or the client disconnects.
func (d *Dashboard) serveSearch(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	s, err := newSearch(q)
	if err != nil {
		writeError(w, http.StatusBadRequest, err.Error())
		return
	}
	node, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	out := flushWriter{w: w, rc: http.NewResponseController(w)}
	h := w.Header()
	h.Set("Content-Type", "application/x-ndjson")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // disable buffering in reverse proxies
	if node != d.current().Self.Identifier {
		q.Del("node")
		resp, err := d.getFromPeer(r.Context(), node, "search", q)
		if err != nil {
			writeError(w, http.StatusBadGateway, err.Error())
			return
		}
		defer resp.Body.Close()
		io.Copy(out, resp.Body) // fails only if the client or the peer has disconnected
		return
	}
	documents := json.NewEncoder(out)
	err = d.search(r.Context(), s, func(f Found) error { return documents.Encode(f) })
	if err != nil && r.Context().Err() == nil {
		documents.Encode(Found{Lines: []FoundLine{}, Error: faultText(err)})
	}
}

// flushWriter renews the write deadline before each write and flushes the response after it.
type flushWriter struct {
	w  http.ResponseWriter
	rc *http.ResponseController
}

func (p flushWriter) Write(data []byte) (int, error) {
	n, err := deadlineWriter{w: p.w, rc: p.rc}.Write(data)
	if err == nil {
		err = p.rc.Flush()
	}
	return n, err
}

// search passes the matching lines of a local log to send in batches, newest first.
func (d *Dashboard) search(ctx context.Context, s *search, send func(Found) error) error {
	select {
	case d.searches <- struct{}{}:
		defer func() { <-d.searches }()
	case <-ctx.Done():
		return ctx.Err()
	}
	h, err := d.openLogHistory(ctx, s.process, s.channel)
	if err != nil {
		return err
	}
	if h == nil {
		return send(Found{Lines: []FoundLine{}, End: true})
	}
	span, exact := h.Between(s.since, s.until)
	if s.before.File != 0 {
		span.To = s.before
	}
	began, lastReport := time.Now(), time.Now()
	piece := Found{Lines: []FoundLine{}, ByFiles: !exact}
	found, size := 0, 0
	for line, err := range h.LinesBack(span) {
		// Report an unreadable file and continue with the other files.
		if err != nil {
			if err := send(Found{Lines: []FoundLine{}, Error: err.Error()}); err != nil {
				return err
			}
			continue
		}
		if s.lines.Match(line.Text) {
			found++
			piece.Lines = append(piece.Lines, newFoundLine(h, line))
		}
		size += len(line.Text) + 1
		if size < searchSlice && found < maxFound {
			continue
		}
		size = 0
		runtime.Gosched()
		full := found == maxFound || time.Since(began) > searchTime
		if full || time.Since(lastReport) > searchReportInterval {
			piece.File = strconv.FormatUint(line.File, 10)
			piece.Offset = line.Offset
			piece.Time = timeOf(h, line)
			if err := send(piece); err != nil || full {
				return err
			}
			lastReport = time.Now()
			piece.Lines = []FoundLine{}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	piece.End = true
	return send(piece)
}

func newFoundLine(h *logfile.History, line logfile.Line) FoundLine {
	text := bytes.ToValidUTF8(line.Text[:min(len(line.Text), maxFoundText)], []byte("\uFFFD"))
	return FoundLine{
		File:   strconv.FormatUint(line.File, 10),
		Offset: line.Offset,
		Time:   timeOf(h, line),
		Text:   string(text),
	}
}

// timeOf returns the timestamp at the start of a log line, or 0 if there is none.
func timeOf(h *logfile.History, line logfile.Line) float64 {
	t, ok := logfile.ParseTimestamp(line.Text, h.Files()[h.Index(line.File)].Changed)
	if !ok {
		return 0
	}
	return float64(t.UnixMicro()) / 1e6
}
