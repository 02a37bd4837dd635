package logfile

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/lib/logjson"
)

// timeLayout is the layout of all timestamps that this package writes. It sorts chronologically as text.
const timeLayout = "2006-01-02T15:04:05.000000Z"

// An Entry is a line of output with its metadata. Its fields are those of a line in the "json" log format.
type Entry struct {
	Time   time.Time `json:"time"`
	Node   string    `json:"node"`
	Name   string    `json:"name"`
	Stream string    `json:"stream"`
	PID    int       `json:"pid"`
	Text   string    `json:"text"`
}

// A Format encodes lines of output in the "time" or "json" log format.
type Format struct {
	json bool
	// fixedFields is the JSON text that is the same in every line, from "node" up to the "text" key.
	fixedFields []byte
}

// NewTimeFormat returns a Format that prefixes each line with its timestamp and a space.
func NewTimeFormat() *Format { return &Format{} }

// NewJSONFormat returns a Format that writes each line as a JSON object. It takes all fields except Time and
// Text from the given entry.
func NewJSONFormat(of Entry) *Format {
	known := append([]byte(`","node":`), quote(of.Node)...)
	known = append(append(known, `,"name":`...), quote(of.Name)...)
	known = append(append(known, `,"stream":`...), quote(of.Stream)...)
	known = strconv.AppendInt(append(known, `,"pid":`...), int64(of.PID), 10)
	return &Format{json: true, fixedFields: append(known, `,"text":`...)}
}

// Append formats a line, which must not end in a newline, and appends the result to the buffer.
func (f *Format) Append(to []byte, at time.Time, line []byte) []byte {
	if !f.json {
		to = append(at.UTC().AppendFormat(to, timeLayout), ' ')
		return append(append(to, line...), '\n')
	}
	to = at.UTC().AppendFormat(append(to, `{"time":"`...), timeLayout)
	to = append(to, f.fixedFields...)
	if isPlainText(line) {
		to = append(append(append(to, '"'), line...), '"')
	} else {
		to = append(to, quote(string(line))...)
	}
	return append(to, "}\n"...)
}

// isPlainText reports whether text is ASCII that needs no escaping in JSON.
func isPlainText(text []byte) bool {
	for _, c := range text {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// quote returns text as a JSON string. Invalid UTF-8 becomes U+FFFD.
func quote(text string) []byte {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	// Encoding a string cannot fail.
	_ = e.Encode(text)
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

// An EntryParser parses a series of lines that a Format has written. The zero value is ready to use.
type EntryParser struct{ decoder logjson.Decoder }

// Parse parses a line. For the "time" format, only Time and Text are set.
func (p *EntryParser) Parse(line []byte) (e Entry, ok bool) {
	if bytes.HasPrefix(line, []byte(`{"time":"`)) {
		e, err := p.parseJSON(line)
		return e, err == nil && e.Stream != ""
	}
	if len(line) <= len(timeLayout) || line[len(timeLayout)] != ' ' {
		return e, false
	}
	// Of all times in RFC 3339 with this length, only those in timeLayout have a Z at the end.
	stamp := line[:len(timeLayout)]
	e.Text = string(line[len(timeLayout)+1:])
	err := e.Time.UnmarshalText(stamp)
	return e, err == nil && stamp[len(stamp)-1] == 'Z'
}

func (p *EntryParser) parseJSON(line []byte) (Entry, error) {
	l, ok := p.decoder.Decode(line)
	if !ok {
		var e Entry
		err := json.Unmarshal(line, &e)
		return e, err
	}
	at, err := time.Parse(time.RFC3339Nano, l.Time)
	return Entry{Time: at, Node: l.Node, Name: l.Name, Stream: l.Stream, PID: l.PID, Text: l.Text}, err
}
