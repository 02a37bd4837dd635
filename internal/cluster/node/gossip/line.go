package gossip

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// eventsPath is the URL path at which a node serves its log.
const eventsPath = "/cluster/events"

// headerEpoch is the response header that carries the epoch of the node that serves a log stream.
const headerEpoch = "X-Supvisors-Epoch"

// maxLine is the maximum length of a stream line in bytes. One line may hold a snapshot of the whole node.
const maxLine = 16 << 20

// line is one JSON line of a log stream. Blank lines in the stream are keep-alives. Data must remain the last
// field, because decodeLine relies on that.
type line struct {
	// Snapshot is true if Data is the complete state as of entry Seq. Otherwise Data is entry number Seq.
	Snapshot bool `json:"snapshot,omitempty"`
	// Bye marks the last line of a node that is shutting down.
	Bye  bool            `json:"bye,omitempty"`
	Seq  uint64          `json:"seq,omitempty"`
	Data json.RawMessage `json:"data,omitempty"`
}

// encode returns the line as JSON with a trailing newline. Data must be valid JSON, and its line breaks are
// removed.
func (l line) encode() ([]byte, error) {
	b, err := json.Marshal(l) // Marshal compacts the RawMessage.
	if err != nil {
		return nil, err
	}
	if len(b) >= maxLine {
		return nil, fmt.Errorf("a line of %d bytes is longer than the limit of %d", len(b), maxLine)
	}
	return append(b, '\n'), nil
}

// decodeLine parses a line that has no trailing newline. If the line has the exact form that encode writes,
// Data is not validated, because its consumer parses it anyway.
func decodeLine(b []byte) (l line, err error) {
	rest, snapshot := bytes.CutPrefix(b, []byte(`{"snapshot":true,"seq":`))
	rest, entry := bytes.CutPrefix(rest, []byte(`{"seq":`))
	number, data, _ := bytes.Cut(rest, []byte(`,"data":`))
	isCanonical := snapshot != entry && bytes.HasSuffix(data, []byte("}}"))
	if seq, err := strconv.ParseUint(string(number), 10, 64); err == nil && isCanonical {
		return line{Snapshot: snapshot, Seq: seq, Data: bytes.Clone(data[:len(data)-1])}, nil
	}
	err = json.Unmarshal(b, &l)
	return l, err
}

var errLineTooLong = errors.New("a line of the stream is too long")

// readLine reads the next line into buf and strips the line ending. The result is valid until buf is reused.
func readLine(r *bufio.Reader, buf []byte) ([]byte, error) {
	buf = buf[:0]
	for {
		part, err := r.ReadSlice('\n')
		buf = append(buf, part...)
		if err == nil {
			return bytes.TrimRight(buf, "\r\n"), nil
		}
		if len(buf) > maxLine {
			return nil, errLineTooLong
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return nil, err
		}
	}
}
