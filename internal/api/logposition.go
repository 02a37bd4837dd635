package api

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/output"
)

// logPositions records where the followed log of each node continues. A position never passes a line that has not been
// written to the client, so a stream may end at any line. All times are in output.TimeFormat. The zero value is ready to use.
type logPositions struct {
	mu     sync.Mutex
	byNode map[string]*logPosition
	// resumed has the nodes whose stream continues an earlier one.
	resumed map[string]bool
}

type logPosition struct {
	since string
	// written counts the lines sent to the client whose timestamp equals since. Many lines can share a timestamp.
	// repeated is the number of those lines that the node is going to send again.
	written, repeated int
	// start is the time from which the log resumes if since is still empty.
	start string
}

// of returns the position of a node. The caller must hold p.mu.
func (p *logPositions) of(node string) *logPosition {
	if p.byNode == nil {
		p.byNode, p.resumed = map[string]*logPosition{}, map[string]bool{}
	}
	if p.byNode[node] == nil {
		p.byNode[node] = &logPosition{}
	}
	return p.byNode[node]
}

// begin sets the time from which a node continues if it sends nothing. Only the first call for a node has an effect.
func (p *logPositions) begin(node, start string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := p.of(node)
	at.start = cmp.Or(at.start, start)
}

// advance records that the client has all lines of a node before since.
func (p *logPositions) advance(node, since string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at := p.of(node); since > at.since {
		*at = logPosition{since: since}
	}
}

// add records a line, and reports whether the client still lacks it.
func (p *logPositions) add(l *output.Line) (isNew bool) {
	if l.Name == "" { // A line without a name is a notice, which a resumed stream never repeats.
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(l.Time) != len(output.TimeFormat) {
		// A line without a time was written before the first request, so a resumed stream must not send it again.
		isRepeated := l.Time == "" && p.resumed[l.Node]
		return !isRepeated
	}
	switch at := p.of(l.Node); {
	case l.Time < at.since:
	case l.Time > at.since:
		*at = logPosition{since: l.Time, written: 1}
	case at.repeated > 0:
		at.repeated--
		return false
	default:
		at.written++
	}
	return true
}

// resume prepares for a new stream from a node, and returns the time from which to request it, or "" if there is none.
func (p *logPositions) resume(node string) (since string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := p.of(node)
	at.repeated = at.written
	since = cmp.Or(at.since, at.start)
	p.resumed[node] = since != ""
	return since
}

// values returns the positions for rpc.ResumeTrailer. Each node has its time, and then the count of lines unless it is 0.
func (p *logPositions) values() url.Values {
	p.mu.Lock()
	defer p.mu.Unlock()
	values := url.Values{}
	for node, at := range p.byNode {
		if since := cmp.Or(at.since, at.start); since != "" {
			values.Set(node, since)
		}
		if at.written > 0 {
			values.Add(node, strconv.Itoa(at.written))
		}
	}
	return values
}

// parse sets the positions from the encoded result of values.
func (p *logPositions) parse(text string) error {
	all, err := url.ParseQuery(text)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for node, values := range all {
		since, err := time.Parse(time.RFC3339Nano, values[0])
		if err != nil {
			return err
		}
		at := p.of(node)
		at.since = since.UTC().Format(output.TimeFormat)
		if len(at.since) != len(output.TimeFormat) { // Positions are compared as text.
			return fmt.Errorf("the year of %s is out of range", at.since)
		}
		if len(values) > 1 {
			at.written, err = strconv.Atoi(values[1])
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// startOf returns the time from which a query continues if its stream, which began at now, ends before the first line.
func startOf(q output.Query, now string) string {
	if q.Limit >= 0 || q.Since.IsZero() {
		return now
	}
	return q.Since.UTC().Format(output.TimeFormat)
}
