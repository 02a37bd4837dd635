package logfile

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// MaxRead is the maximum size of a Part in bytes. It covers a log of Supervisor's default size (50 MB).
// Supervisor itself has no limit.
const MaxRead = 64 << 20

// The errors of Read, named after the faults of Supervisor's readLog.
var (
	ErrBadArguments = errors.New("offset and length do not fit together")
	ErrFailed       = errors.New("the log cannot be read")
)

// A Part is a byte range of a log that is read on demand. It ends early if the log is truncated. The caller
// must close it.
type Part struct {
	*io.SectionReader
	file *os.File
}

// Close closes the log.
func (p *Part) Close() error { return p.file.Close() }

// Read opens a byte range of a log, like Supervisor's readLog and readProcessStdoutLog. The range is length
// bytes from offset. If length is 0, it extends to the end, and a negative offset then selects the last -offset
// bytes.
//
// A negative length, or a nonzero length with a negative offset, gives ErrBadArguments. An unreadable file
// gives ErrFailed, regardless of the arguments.
func Read(path string, offset, length int64) (*Part, error) {
	f, size, err := openRegular(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFailed, err)
	}
	if length < 0 || offset < 0 && length != 0 {
		f.Close()
		return nil, ErrBadArguments
	}
	if offset < 0 {
		length = min(-max(offset, -MaxRead), size)
		offset = size - length
	}
	if length == 0 {
		length = MaxRead
	}
	return newPart(f, size, offset, length), nil
}

// Tail opens the end of a growing log, like Supervisor's tailProcessStdoutLog. The part holds the last length
// bytes if the log has grown past offset, and is empty otherwise. next is the size of the log, for use as the
// next offset. overflow reports whether more than length bytes follow offset. If the file is unreadable, part
// is nil and next is offset.
func Tail(path string, offset, length int64) (part *Part, next int64, overflow bool) {
	f, size, err := openRegular(path)
	if err != nil {
		return nil, offset, false
	}
	window := min(max(length, 0), MaxRead)
	// Both values are clamped so that their sum cannot overflow.
	start := min(max(offset, math.MinInt64/2), math.MaxInt64/2)
	end := start + min(max(length, math.MinInt64/2), MaxRead)
	overflow = size > end
	if start >= size && !overflow {
		window = 0
	}
	return newPart(f, size, max(size-window, 0), window), size, overflow
}

// newPart returns up to length bytes at offset, limited by the file size and by MaxRead.
func newPart(f *os.File, size, offset, length int64) *Part {
	return &Part{SectionReader: io.NewSectionReader(f, offset, max(min(length, size-offset, MaxRead), 0)), file: f}
}

// openRegular opens a regular file and returns its size. It does not block on a FIFO. /dev/null, which many
// configurations use to discard output, reads as an empty log.
func openRegular(path string) (*os.File, int64, error) {
	f, err := safepath.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() && path != os.DevNull {
		err = fmt.Errorf("%s is not a regular file", path)
	}
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	return f, info.Size(), nil
}
