package lines

import (
	"bytes"
	"io"
	"iter"
	"os"
	"slices"
	"syscall"
)

const (
	// chunkSize is the minimum number of bytes to read at a time.
	chunkSize = 64 << 10
	// maxLineSize is the maximum length of a line in bytes. A longer line is treated as corruption and skipped.
	maxLineSize = 64 << 20
)

// Backward returns the complete lines of the file at path, last line first. Each line includes its newline and
// is only valid until the next iteration.
func Backward(path string) iter.Seq[[]byte] {
	return (&File{Path: path}).Backward()
}

// Backward returns a snapshot of the lines, newest first. Each line is only valid until the next iteration.
func (f *File) Backward() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		file, size, buffered := f.openSnapshot()
		defer file.Close()
		for _, line := range slices.Backward(buffered) {
			if !yield(line) {
				return
			}
		}
		for _, line := range backward(file, size) {
			if !yield(line) {
				return
			}
		}
	}
}

// Select returns the lines for which wanted returns take, oldest first. It calls wanted from the newest line
// backward until more is false. Changes to the File during the iteration do not affect the result.
func (f *File) Select(wanted func(line []byte) (take, more bool)) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		s := f.selectLines(wanted)
		defer s.close()
		for _, p := range slices.Backward(s.spans) {
			lines := make([]byte, p.size)
			if _, err := s.file.ReadAt(lines, p.at); err != nil {
				return
			}
			for line := range bytes.Lines(lines) {
				if !yield(line) {
					return
				}
			}
		}
		for _, line := range s.buffered {
			if !yield(line) {
				return
			}
		}
	}
}

// A selection is a subset of the lines of a File.
type selection struct {
	file *os.File
	size int64
	// spans locates the selected lines in the file, last span first.
	spans    []span
	buffered [][]byte
}

// A span is a byte range that holds consecutive lines.
type span struct{ at, size int64 }

func (s *selection) selectedSize() (size int64) {
	for _, p := range s.spans {
		size += p.size
	}
	return size
}

func (s *selection) close() { s.file.Close() }

// selectLines scans the lines from the newest to the oldest and returns those that wanted accepts.
func (f *File) selectLines(wanted func([]byte) (take, more bool)) *selection {
	s, more := &selection{}, true
	file, size, buffered := f.openSnapshot()
	s.file = file
	s.size = size
	for _, line := range slices.Backward(buffered) {
		var take bool
		take, more = wanted(line)
		if take {
			s.buffered = append(s.buffered, line)
		}
		if !more {
			break
		}
	}
	slices.Reverse(s.buffered)
	for at, line := range backward(s.file, s.size) {
		if !more {
			break
		}
		var take bool
		take, more = wanted(line)
		if !take {
			continue
		}
		if last := len(s.spans) - 1; last >= 0 && s.spans[last].at == at+int64(len(line)) &&
			s.spans[last].size < chunkSize {
			s.spans[last] = span{at: at, size: s.spans[last].size + int64(len(line))}
		} else {
			s.spans = append(s.spans, span{at: at, size: int64(len(line))})
		}
	}
	return s
}

// openSnapshot opens the file for reading and returns it with its size and the buffered lines that follow it.
// The returned file is nil if there is nothing to read.
func (f *File) openSnapshot() (file *os.File, size int64, buffered [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Path == "" {
		return nil, 0, f.buffered
	}
	file, err := os.OpenFile(f.Path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	// A file that cannot be opened is treated as empty.
	if err != nil {
		return nil, 0, f.buffered
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		file.Close()
		return nil, 0, f.buffered
	}
	size = info.Size()
	// Bytes beyond f.size come from a partial write of lines that are still buffered.
	if f.file != nil {
		size = min(size, f.size)
	}
	return file, size, f.buffered
}

// backward returns the complete lines in the first size bytes of file, with their offsets, last line first.
func backward(file io.ReaderAt, size int64) iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		// data holds the bytes that were read but not yet yielded. It starts at the file offset at.
		var data []byte
		at := size
		for at > 0 || len(data) > 0 {
			begin := bytes.LastIndexByte(data[:max(0, len(data)-1)], '\n') + 1
			if begin == 0 && at > 0 {
				// Discard an overlong line. Its remainder has no newline, so it is skipped too.
				if len(data) > maxLineSize {
					data = nil
				}
				more := int(min(at, int64(max(chunkSize, len(data)))))
				next := make([]byte, more+len(data))
				if _, err := file.ReadAt(next[:more], at-int64(more)); err != nil && err != io.EOF {
					return
				}
				copy(next[more:], data)
				data = next
				at -= int64(more)
				continue
			}
			line := data[begin:]
			if line[len(line)-1] == '\n' && !yield(at+int64(begin), line) {
				return
			}
			data = data[:begin]
		}
	}
}

// endOfLastLine returns the offset at which the last complete line ends.
func endOfLastLine(file io.ReaderAt, size int64) int64 {
	var last [1]byte
	if _, err := file.ReadAt(last[:], size-1); err == nil && last[0] == '\n' {
		return size
	}
	for at, line := range backward(file, size) {
		return at + int64(len(line))
	}
	return 0
}
