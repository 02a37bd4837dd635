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
	// chunk is how much is read at a time, at least.
	chunk = 64 << 10
	// longest bounds a line. A longer one is damage, and left out.
	longest = 64 << 20
)

// Backward returns the whole lines of a file, each with its end, the last one first. A line is valid until the next one.
func Backward(path string) iter.Seq[[]byte] {
	return (&File{Path: path}).Backward()
}

// Backward returns the lines that there are now, the newest first. A line is valid until the next one.
func (f *File) Backward() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		file, size, held := f.content()
		defer file.Close()
		for _, line := range slices.Backward(held) {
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

// Select returns, oldest first, the lines that are wanted. It asks for that from the newest line on, for as long as there are to be more. Whatever happens to
// the File meanwhile, the lines are those of the beginning.
func (f *File) Select(wanted func(line []byte) (take, more bool)) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		s := f.selected(wanted)
		defer s.close()
		for _, p := range slices.Backward(s.parts) {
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
		for _, line := range s.held {
			if !yield(line) {
				return
			}
		}
	}
}

// selection are some of the lines of a File.
type selection struct {
	file  *os.File
	size  int64
	parts []part // the last one first
	held  [][]byte
}

// part is a row of lines.
type part struct{ at, size int64 }

func (s *selection) kept() (size int64) {
	for _, p := range s.parts {
		size += p.size
	}
	return size
}

func (s *selection) close() { s.file.Close() }

// selected returns the lines that are wanted.
func (f *File) selected(wanted func([]byte) (take, more bool)) *selection {
	s, more := &selection{}, true
	file, size, held := f.content()
	s.file = file
	s.size = size
	for _, line := range slices.Backward(held) {
		var take bool
		take, more = wanted(line)
		if take {
			s.held = append(s.held, line)
		}
		if !more {
			break
		}
	}
	slices.Reverse(s.held)
	for at, line := range backward(s.file, s.size) {
		if !more {
			break
		}
		var take bool
		take, more = wanted(line)
		if !take {
			continue
		}
		if last := len(s.parts) - 1; last >= 0 && s.parts[last].at == at+int64(len(line)) &&
			s.parts[last].size < chunk {
			s.parts[last] = part{at: at, size: s.parts[last].size + int64(len(line))}
		} else {
			s.parts = append(s.parts, part{at: at, size: int64(len(line))})
		}
	}
	return s
}

// content opens what is in the file, nil for nothing, and returns what is behind it.
func (f *File) content() (file *os.File, size int64, held [][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Path == "" {
		return nil, 0, f.held
	}
	file, err := os.OpenFile(f.Path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil { // without a file there is nothing
		return nil, 0, f.held
	}
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		file.Close()
		return nil, 0, f.held
	}
	size = info.Size()
	if f.file != nil { // behind that is what the disk has taken of lines that are still held
		size = min(size, f.size)
	}
	return file, size, f.held
}

// backward returns the whole lines of the first so many bytes, and where they begin, the last one first.
func backward(file io.ReaderAt, size int64) iter.Seq2[int64, []byte] {
	return func(yield func(int64, []byte) bool) {
		var data []byte // what was read and not yet returned, from at on
		at := size
		for at > 0 || len(data) > 0 {
			begin := bytes.LastIndexByte(data[:max(0, len(data)-1)], '\n') + 1
			if begin == 0 && at > 0 {
				if len(data) > longest { // what is left of it has no end
					data = nil
				}
				more := int(min(at, int64(max(chunk, len(data)))))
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

// wholeLines returns where the last whole line ends.
func wholeLines(file io.ReaderAt, size int64) int64 {
	var last [1]byte
	if _, err := file.ReadAt(last[:], size-1); err == nil && last[0] == '\n' {
		return size
	}
	for at, line := range backward(file, size) {
		return at + int64(len(line))
	}
	return 0
}
