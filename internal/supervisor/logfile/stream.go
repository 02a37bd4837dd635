package logfile

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"sync"
	"syscall"
)

const (
	// atomicWriteSize is PIPE_BUF, the largest write to a pipe that Linux never interleaves with other writes.
	atomicWriteSize = 4096
	// floodSize is the size of a chunk that has nearly filled the program's pipe. The kernel has then cut the output at
	// arbitrary points already, so small writes would only cost time.
	floodSize = 60 << 10
)

// streamID identifies a pipe, a device or the file behind an inherited descriptor.
type streamID struct{ device, inode uint64 }

// streamWrites maps a streamID to a channel that is closed when the current write to that stream ends.
var streamWrites sync.Map

// A stream is an open log that several programs may share, such as /dev/stdout.
type stream struct {
	file *os.File
	id   streamID
	// abandoned is closed when the Writer has closed the file.
	abandoned chan struct{}
	abandon   func()
}

func newStream(file *os.File, info fs.FileInfo) *stream {
	stat := info.Sys().(*syscall.Stat_t)
	s := &stream{file: file, id: streamID{device: stat.Dev, inode: stat.Ino}, abandoned: make(chan struct{})}
	s.abandon = sync.OnceFunc(func() { close(s.abandoned) })
	return s
}

// write waits until no other Writer writes to the stream, so that the chunks of different programs do not interleave.
func (s *stream) write(chunk []byte) (int, error) {
	done := make(chan struct{})
	defer close(done)
	for {
		other, isBusy := streamWrites.LoadOrStore(s.id, done)
		if !isBusy {
			break
		}
		select {
		case <-other.(chan struct{}):
		case <-s.abandoned:
			return 0, &fs.PathError{Op: "write", Path: s.file.Name(), Err: os.ErrClosed}
		}
	}
	defer streamWrites.Delete(s.id)
	return writeLines(s.file, chunk)
}

// writeLines divides a chunk into writes of as many complete lines as the kernel keeps together. Output that bypasses
// the Writers, such as the daemon's own messages, then cannot land inside a line.
func writeLines(w io.Writer, chunk []byte) (written int, err error) {
	if len(chunk) >= floodSize {
		return w.Write(chunk)
	}
	for written < len(chunk) {
		n, err := w.Write(leadingLines(chunk[written:]))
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
