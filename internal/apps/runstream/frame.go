package runstream

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Path is the URL prefix of a stream. The name of the app follows it.
const Path = "/ops/run/"

const (
	// ChunkSize is the maximum number of bytes in a frame of input or output.
	ChunkSize = 64 << 10
	// InputWindow is the maximum number of Input frames that have no InputAck yet.
	InputWindow = 16
	// maxCommandBytes limits a command line, counting one separator for each word.
	maxCommandBytes = 128 << 10
	// maxMessageBytes leaves room for the encoding of the longest command line.
	maxMessageBytes = 4 * maxCommandBytes
)

// These exit statuses are those of shells and env(1).
const (
	StatusFailed        = 125 // The command was refused or interrupted, or its result is unknown.
	StatusNotExecutable = 126
	StatusNotFound      = 127
	StatusSignalBase    = 128 // The number of the signal that killed the command is added.
)

// Kind is the first byte of a frame. Receivers ignore unknown kinds.
type Kind byte

// The values of Kind.
const (
	heartbeat Kind = 0
	Start     Kind = 1 // The data is a Request.
	Started   Kind = 2
	Input     Kind = 3 // Empty data ends the input.
	InputAck  Kind = 4
	Stdout    Kind = 5
	Stderr    Kind = 6
	Signal    Kind = 7 // The data is a name such as SIGTERM, because the numbers differ between systems.
	Resize    Kind = 8 // The data is a Size.
	Exit      Kind = 9 // The data is a Result.
)

// A Frame is one message of a stream.
type Frame struct {
	Kind Kind
	Data []byte
}

// Encode returns a frame whose data is the JSON of value.
func Encode[T Request | Size | Result](kind Kind, value T) Frame {
	data, _ := json.Marshal(value) // Encoding these types cannot fail.
	return Frame{Kind: kind, Data: data}
}

// A Request describes the command to run.
type Request struct {
	// Program is empty for a command of the app itself.
	Program string `json:"program,omitempty"`
	// Node is empty if any node that has the program will do.
	Node string `json:"node,omitempty"`
	// Args holds the executable and its arguments, which need not be UTF-8.
	Args [][]byte `json:"args"`
	// Terminal is nil if the command gets pipes.
	Terminal *Terminal `json:"terminal,omitempty"`
}

// Terminal describes the terminal of the client.
type Terminal struct {
	// Type is the value of TERM.
	Type string `json:"type"`
	Size Size   `json:"size"`
	// HasStderr is false if the client's stderr is redirected.
	HasStderr bool `json:"has_stderr"`
}

// Size is the size of a terminal in characters.
type Size struct {
	Rows    uint16 `json:"rows"`
	Columns uint16 `json:"columns"`
}

// Result says how a command ended.
type Result struct {
	Status int `json:"status"`
	// Error is empty if Status is the command's own.
	Error string `json:"error,omitempty"`
}

// Validate returns an error if the command line is empty, too long or malformed.
func (r Request) Validate() error {
	if len(r.Args) == 0 || len(r.Args[0]) == 0 {
		return errors.New("the command is empty: name it after --")
	}
	size := 0
	for _, arg := range r.Args {
		if slices.Contains(arg, 0) {
			return errors.New("an argument has a zero byte: pass binary data on stdin")
		}
		size += len(arg) + 1
	}
	if size > maxCommandBytes {
		return fmt.Errorf("the command line has more than %d KiB: pass the data on stdin", maxCommandBytes>>10)
	}
	return nil
}

// Words returns Args as strings.
func (r Request) Words() []string {
	words := make([]string, len(r.Args))
	for i, arg := range r.Args {
		words[i] = string(arg)
	}
	return words
}
