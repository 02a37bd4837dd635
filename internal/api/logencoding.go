package api

import (
	"encoding/json"

	"github.com/supvisors/supvisors/internal/lib/logjson"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// A countedLine is a log line as one node sends it to another. If the request has the option n, the first line also has
// the number of existing lines, so that the receiver can select the newest lines of all nodes without storing them.
type countedLine struct {
	output.Line
	Count int `json:"count,omitempty"`
}

// A lineEncoder writes a series of log lines as rpc.AppendJSON does, but encodes only the text of a line that has the
// same source and time as the one before. The zero value is ready to use.
type lineEncoder struct {
	// previous is the last line without its text, and head is its JSON up to the value of the text.
	previous output.Line
	head     []byte
}

// append appends the JSON of a line to b. Encoding a line cannot fail.
func (e *lineEncoder) append(b []byte, l *output.Line) []byte {
	if l.Unread != "" { // This member follows the text.
		b, _ = rpc.AppendJSON(b, l)
		return b
	}
	source := *l
	source.Text = ""
	if e.head == nil || source != e.previous {
		e.previous = source
		e.head, _ = rpc.AppendJSON(e.head[:0], &e.previous)
		e.head = e.head[:len(e.head)-len(`""}`)]
	}
	b, _ = rpc.AppendJSON(append(b, e.head...), &l.Text)
	return append(b, '}')
}

// decodeJSONLine decodes a line from the log stream of a node.
func decodeJSONLine(d *logjson.Decoder, data []byte) (*countedLine, error) {
	line := &countedLine{}
	l, ok := d.Decode(data)
	if !ok {
		return line, json.Unmarshal(data, line)
	}
	line.Line = output.Line{Time: l.Time, Node: l.Node, Name: l.Name, Stream: l.Stream, PID: l.PID, Text: l.Text}
	return line, nil
}
