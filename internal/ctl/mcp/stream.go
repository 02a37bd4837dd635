package mcp

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
)

const (
	// MaxMessageBytes limits one line of the input of the MCP server.
	MaxMessageBytes = 16 << 20

	// maxEnvelopeBytes limits the part of a message that lies outside its parameters and its result.
	maxEnvelopeBytes = 4 << 10
)

// stream sits between the MCP SDK and the standard input and output, which carry one JSON-RPC message per line. It
// works around two behaviours of the SDK: the SDK ends the session after an oversized or malformed message, and it
// responds to requests that the client has cancelled.
type stream struct {
	in *bufio.Reader
	// unread holds the rest of the message that the SDK is reading.
	unread bytes.Buffer

	// writeMu keeps concurrent messages from interleaving on out.
	writeMu sync.Mutex
	out     io.Writer

	mu sync.Mutex
	// cancelled has an entry for each request in progress, which is true if the client has cancelled the
	// request. mu guards the map.
	cancelled map[jsonrpc.ID]bool
}

func newStream(in io.Reader, out io.Writer) *stream {
	return &stream{in: bufio.NewReader(in), out: out, cancelled: map[jsonrpc.ID]bool{}}
}

// Read passes the client's valid messages on, and responds to the others with an error.
func (s *stream) Read(p []byte) (int, error) {
	for s.unread.Len() == 0 {
		if err := s.receiveMessage(); err != nil {
			return 0, err
		}
	}
	return s.unread.Read(p)
}

// receiveMessage reads one line, and either queues it for the SDK or refuses it.
func (s *stream) receiveMessage() error {
	var (
		line     []byte
		envelope envelope
	)
	for {
		chunk, err := s.in.ReadSlice('\n')
		envelope.scan(chunk)
		if len(line) <= MaxMessageBytes {
			line = append(line, chunk...)
		}
		if err == nil || err == io.EOF && len(line) > 0 {
			break
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
	}
	if len(line) > MaxMessageBytes {
		return s.refuse(envelope.id(), jsonrpc.CodeInvalidRequest,
			fmt.Sprintf("the message exceeds the limit of %d MiB; send shorter arguments", MaxMessageBytes>>20))
	}
	line = bytes.TrimSpace(line)
	switch {
	case len(line) == 0:
		return nil
	case !json.Valid(line):
		return s.refuse(nil, jsonrpc.CodeParseError, "the line is not valid JSON; send one message per line")
	case line[0] != '[':
		// Only single messages are checked here. Batches, from old protocol versions, go to the SDK unchecked.
		message, err := jsonrpc.DecodeMessage(line)
		if err != nil {
			return s.refuse(envelope.id(), jsonrpc.CodeInvalidRequest, "the message is not valid JSON-RPC 2.0")
		}
		if request, ok := message.(*jsonrpc.Request); ok {
			s.trackRequest(request)
		}
	}
	s.unread = *bytes.NewBuffer(append(line, '\n'))
	return nil
}

// trackRequest records that a request has begun, or that the client has cancelled one.
func (s *stream) trackRequest(request *jsonrpc.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if request.IsCall() {
		s.cancelled[request.ID] = false
		return
	}
	var params struct {
		RequestID any `json:"requestId"`
	}
	if request.Method != "notifications/cancelled" || json.Unmarshal(request.Params, &params) != nil {
		return
	}
	id, err := jsonrpc.MakeID(params.RequestID)
	if _, inProgress := s.cancelled[id]; err == nil && inProgress {
		s.cancelled[id] = true
	}
}

// finishRequest forgets a request, and reports whether the client had cancelled it.
func (s *stream) finishRequest(id jsonrpc.ID) (cancelled bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	cancelled = s.cancelled[id]
	delete(s.cancelled, id)
	return cancelled
}

// refuse sends an error response. A nil id means that the ID of the request is unknown.
func (s *stream) refuse(id json.RawMessage, code int64, text string) error {
	response, err := json.Marshal(map[string]any{
		"jsonrpc": "2.0",
		"id":      id,
		"error":   jsonrpc.Error{Code: code, Message: text},
	})
	if err != nil {
		return err
	}
	_, err = s.send(append(response, '\n'))
	return err
}

// Write sends one whole message of the SDK, unless it is the response to a cancelled request.
func (s *stream) Write(line []byte) (int, error) {
	message, _ := jsonrpc.DecodeMessage(line) // A batch does not decode, and is sent as it is.
	if response, ok := message.(*jsonrpc.Response); ok {
		cancelled := s.finishRequest(response.ID)
		if cancelled {
			return len(line), nil
		}
	}
	return s.send(line)
}

func (s *stream) send(line []byte) (int, error) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	return s.out.Write(line)
}

// Close leaves the standard input and output open.
func (s *stream) Close() error { return nil }

// envelope finds the ID of a message that is too large to be held in memory. The ID can follow the parameters, so
// envelope keeps the top level of the JSON text, with every nested object and array emptied.
type envelope struct {
	text              []byte
	depth             int
	inString, escaped bool
}

// scan consumes the next piece of the message.
func (e *envelope) scan(chunk []byte) {
	for _, c := range chunk {
		before := e.depth
		switch {
		case e.escaped:
			e.escaped = false
		case e.inString:
			e.escaped = c == '\\'
			e.inString = c != '"'
		case c == '"':
			e.inString = true
		case c == '{' || c == '[':
			e.depth++
		case c == '}' || c == ']':
			e.depth--
		}
		if min(before, e.depth) <= 1 && len(e.text) < maxEnvelopeBytes {
			e.text = append(e.text, c)
		}
	}
}

// id returns the ID of the message, or nil if none was found.
func (e *envelope) id() json.RawMessage {
	var message struct {
		ID json.RawMessage `json:"id"`
	}
	if json.Unmarshal(e.text, &message) != nil {
		return nil
	}
	return message.ID
}
