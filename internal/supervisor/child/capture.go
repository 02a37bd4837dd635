package child

import "bytes"

// These tokens enclose the output that a child sends to event listeners (Supervisor's PROCESS_COMMUNICATION).
var (
	captureBegin = []byte("<!--XSUPERVISOR:BEGIN-->")
	captureEnd   = []byte("<!--XSUPERVISOR:END-->")
)

// capture splits a stream into plain text and the text between the capture tokens. A token may be split across
// any number of chunks. As in Supervisor, only the last max bytes of a captured text are kept. A captured text
// without an end token is dropped at the end of the stream.
type capture struct {
	max int
	// plain receives the text outside the tokens. The slice is valid only during the call.
	plain func([]byte)
	// captured receives each complete captured text. The slice is valid only during the call.
	captured func([]byte)

	// isCapturing is true between a begin token and an end token.
	isCapturing bool
	// held is the end of the previous chunk, withheld because it may be the start of a token.
	held []byte
	// text is the text captured since the begin token.
	text []byte
}

func (c *capture) consume(data []byte) {
	if len(c.held) > 0 {
		data = append(c.held, data...)
		c.held = nil
	}
	for {
		token := captureBegin
		if c.isCapturing {
			token = captureEnd
		}
		before, after, found := bytes.Cut(data, token)
		if !found {
			keep := prefixAtEnd(data, token)
			c.emit(data[:len(data)-keep])
			c.held = bytes.Clone(data[len(data)-keep:])
			return
		}
		c.emit(before)
		if c.isCapturing {
			c.captured(c.text)
			c.text = nil
		}
		c.isCapturing = !c.isCapturing
		data = after
	}
}

func (c *capture) emit(data []byte) {
	switch {
	case len(data) == 0:
	case !c.isCapturing:
		c.plain(data)
	default:
		c.text = append(c.text, data...)
		if over := len(c.text) - c.max; over > 0 {
			c.text = append(c.text[:0], c.text[over:]...)
		}
	}
}

// end flushes withheld plain text at the end of the stream and resets the state.
func (c *capture) end() {
	if !c.isCapturing && len(c.held) > 0 {
		c.plain(c.held)
	}
	c.isCapturing = false
	c.held = nil
	c.text = nil
}

// prefixAtEnd returns the length of the longest suffix of data that is a proper prefix of token.
func prefixAtEnd(data, token []byte) int {
	for n := min(len(token)-1, len(data)); n > 0; n-- {
		if bytes.HasSuffix(data, token[:n]) {
			return n
		}
	}
	return 0
}
