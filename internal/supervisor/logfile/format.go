package logfile

import (
	"bytes"
	"encoding/json"
	"strconv"
	"time"
)

// timeLayout is that of all times in members and files: they sort as text.
const timeLayout = "2006-01-02T15:04:05.000000Z"

// Entry is a line of output with what is known of it. Its members are those of a line in a log with the format json.
type Entry struct {
	Time   time.Time `json:"time"`
	Node   string    `json:"node"`
	Name   string    `json:"name"`
	Stream string    `json:"stream"`
	PID    int       `json:"pid"`
	Text   string    `json:"text"`
}

// Format writes lines as a log has them that is not raw.
type Format struct {
	json  bool
	known []byte // what is the same in all objects, from the node to the name of the text
}

// NewTimeFormat has each line begin with its time and a blank.
func NewTimeFormat() *Format { return &Format{} }

// NewJSONFormat writes each line as an object. All members except Time and Text come from of.
func NewJSONFormat(of Entry) *Format {
	known := append([]byte(`","node":`), quote(of.Node)...)
	known = append(append(known, `,"name":`...), quote(of.Name)...)
	known = append(append(known, `,"stream":`...), quote(of.Stream)...)
	known = strconv.AppendInt(append(known, `,"pid":`...), int64(of.PID), 10)
	return &Format{json: true, known: append(known, `,"text":`...)}
}

// Append adds a line, which has no end, to a text.
func (f *Format) Append(to []byte, at time.Time, line []byte) []byte {
	if !f.json {
		to = append(at.UTC().AppendFormat(to, timeLayout), ' ')
		return append(append(to, line...), '\n')
	}
	to = at.UTC().AppendFormat(append(to, `{"time":"`...), timeLayout)
	to = append(to, f.known...)
	if plainText(line) {
		to = append(append(append(to, '"'), line...), '"')
	} else {
		to = append(to, quote(string(line))...)
	}
	return append(to, "}\n"...)
}

// plainText reports whether a text is the same in JSON.
func plainText(text []byte) bool {
	for _, c := range text {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// quote returns a text as JSON has it. What is no UTF-8 becomes U+FFFD.
func quote(text string) []byte {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // a string is never refused
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

// ParseEntry reads a line that a Format has written. In one of the format time there is no more than Time and Text.
func ParseEntry(line []byte) (e Entry, ok bool) {
	if bytes.HasPrefix(line, []byte(`{"time":"`)) {
		err := json.Unmarshal(line, &e)
		return e, err == nil && e.Stream != ""
	}
	if len(line) <= len(timeLayout) || line[len(timeLayout)] != ' ' {
		return e, false
	}
	var err error
	e.Time, err = time.Parse(timeLayout, string(line[:len(timeLayout)]))
	e.Text = string(line[len(timeLayout)+1:])
	return e, err == nil
}
