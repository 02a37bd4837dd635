package logfile

import (
	"bytes"
	"io"
)

const (
	// atomicWriteSize is PIPE_BUF, the largest write to a pipe that Linux never interleaves with other writes.
	atomicWriteSize = 4096
	// floodSize is the size of a chunk that has nearly filled the program's pipe. The kernel has then cut the output at
	// arbitrary points already, so small writes would only cost time.
	floodSize = 60 << 10
)

// writeLines writes a chunk to a stream that other programs may share, such as /dev/stdout. Each write has as many
// complete lines as the kernel keeps together, so that the output of another program cannot land inside a line.
func writeLines(stream io.Writer, chunk []byte) (written int, err error) {
	if len(chunk) >= floodSize {
		return stream.Write(chunk)
	}
	for written < len(chunk) {
		n, err := stream.Write(leadingLines(chunk[written:]))
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// leadingLines returns the lines at the start of text that fit into atomicWriteSize, or else the first line.
func leadingLines(text []byte) []byte {
	if len(text) <= atomicWriteSize {
		return text
	}
	end := bytes.LastIndexByte(text[:atomicWriteSize], '\n')
	if end < 0 {
		end = bytes.IndexByte(text, '\n')
	}
	if end < 0 {
		return text
	}
	return text[:end+1]
}
