package ctl

import (
	"net/url"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// logCursor records how far "logs -f" has printed, so that a new request repeats no line. Each node has its own
// position, because the lines of different nodes arrive out of order, and their clocks differ.
type logCursor struct {
	// oldest is the position of the nodes that have sent no line: just after the oldest printed line, or else the time
	// at which the first response began.
	oldest    time.Time
	positions map[string]*logPosition
	// duplicates counts the printed lines that the current response is going to send again.
	duplicates map[ops.LogLine]int
}

// logPosition is the place at which the log of one node continues.
type logPosition struct {
	since time.Time
	// printed has the printed lines whose time is exactly since. Many lines can share a time, and a connection can
	// break between two of them.
	printed []ops.LogLine
}

// begin records the start of the first response, and ignores later responses. header is the value of the header
// rpc.ResumeTrailer, which has the server's time.
func (c *logCursor) begin(header string) {
	if c.positions != nil {
		return
	}
	c.positions = map[string]*logPosition{}
	c.oldest = time.Now()
	for _, serverTime := range parseResumeTimes(header) {
		c.oldest = serverTime
	}
}

// end records the positions that a daemon sends in the trailer of a response before it is upgraded.
func (c *logCursor) end(trailer string) {
	for node, since := range parseResumeTimes(trailer) {
		c.advance(node, since)
	}
}

// add records a received line, and reports whether the line still has to be printed.
func (c *logCursor) add(line ops.LogLine) (isNew bool) {
	if c.duplicates[line] > 0 {
		c.duplicates[line]--
		return false
	}
	at, err := time.Parse(time.RFC3339Nano, line.Time)
	switch {
	case err != nil: // The line has no time.
	case at.Before(c.oldest):
		// The flag -n may have cut off earlier lines with the same time, which must not appear later.
		c.oldest = at.Add(time.Microsecond)
		c.advance(line.Node, c.oldest)
	default:
		position := c.advance(line.Node, at)
		if position.since.Equal(at) {
			position.printed = append(position.printed, line)
		}
	}
	return true
}

// advance moves the position of a node forward to since, and returns the position.
func (c *logCursor) advance(node string, since time.Time) *logPosition {
	if position := c.positions[node]; position == nil || since.After(position.since) {
		c.positions[node] = &logPosition{since: since}
	}
	return c.positions[node]
}

// resume changes a query so that its response continues after the printed lines.
func (c *logCursor) resume(query url.Values) {
	// Every node needs an entry, because the server applies its own position to the nodes that have none.
	oldest := c.oldest.Format(time.RFC3339Nano)
	times := url.Values{}
	for node := range strings.SplitSeq(query.Get("nodes"), ",") {
		if node != "" {
			times.Set(node, oldest)
		}
	}
	c.duplicates = map[ops.LogLine]int{}
	for node, position := range c.positions {
		times.Set(node, position.since.Format(time.RFC3339Nano))
		for _, line := range position.printed {
			c.duplicates[line]++
		}
	}
	query.Del("n")
	query.Set("since", oldest)
	query.Set("resume", times.Encode())
}

// parseResumeTimes returns the valid times in a value of rpc.ResumeTrailer by node.
func parseResumeTimes(text string) map[string]time.Time {
	values, _ := url.ParseQuery(text) // ParseQuery returns the valid pairs even after an error.
	times := map[string]time.Time{}
	for node := range values {
		if at, err := time.Parse(time.RFC3339Nano, values.Get(node)); err == nil {
			times[node] = at
		}
	}
	return times
}
