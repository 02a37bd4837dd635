package logfile

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// ID returns an identifier for a file that survives renaming and compression. It is never reused, unless the
// file system does not record creation times.
func ID(file *os.File) uint64 {
	f, _ := identify(file)
	return f.ID
}

// identifyPath describes the file at a path.
func identifyPath(path string) (File, error) {
	// Most names that a History tries do not exist, and Lstat detects that with a single system call.
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return File{}, err
	}
	file, err := safepath.OpenFile(path, unix.O_PATH, 0)
	if err != nil {
		return File{}, err
	}
	defer file.Close()
	return identify(file)
}

// identify describes an open file.
func identify(file *os.File) (f File, err error) {
	fd := int(file.Fd())
	var x unix.Statx_t
	if unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_BASIC_STATS|unix.STATX_BTIME, &x) == nil {
		f = File{
			ID:      x.Ino,
			Changed: time.Unix(x.Mtime.Sec, int64(x.Mtime.Nsec)),
			size:    int64(x.Size),
			mode:    uint32(x.Mode),
		}
		if x.Mask&unix.STATX_BTIME != 0 {
			f.ID = f.ID*0x9e3779b97f4a7c15 ^ uint64(time.Unix(x.Btime.Sec, int64(x.Btime.Nsec)).UnixNano())
		}
		return f, nil
	}
	// Fall back to fstat, because old kernels and some containers do not allow statx.
	var s unix.Stat_t
	err = unix.Fstat(fd, &s)
	return File{ID: s.Ino, Changed: time.Unix(s.Mtim.Unix()), size: s.Size, mode: s.Mode}, err
}

// hasSameContent reports whether f and o are the same file, or one is the compressed copy of the other.
func (f File) hasSameContent(o File) bool {
	return f.ID == o.ID && (f.isCompressed == o.isCompressed || f.Changed.Equal(o.Changed) && f.size == o.size)
}

// originLen is the length of the gzip extra field (RFC 1952) in which a Compressor records the ID and size of
// the original file.
const originLen = 20

func (f File) encodeOrigin() []byte {
	mark := append(make([]byte, 0, originLen), 'S', 'V', originLen-4, 0)
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(mark, f.ID), uint64(f.size))
}

// readOrigin sets the ID and size of f to those of the original file, as recorded in the gzip header. It leaves
// f unchanged if another tool compressed the file.
func (f *File) readOrigin(r io.ReaderAt) {
	// The first 12 bytes are the fixed gzip header and the length of the extra fields.
	var head [12 + originLen]byte
	if n, _ := r.ReadAt(head[:], 0); n < len(head) {
		return
	}
	// FEXTRA is the gzip header flag that announces extra fields.
	const extra = 1 << 2
	mark := head[12:]
	if head[0] != 0x1f || head[1] != 0x8b || head[3]&extra == 0 || mark[0] != 'S' || mark[1] != 'V' ||
		mark[2] != originLen-4 || mark[3] != 0 {
		return
	}
	f.ID = binary.LittleEndian.Uint64(mark[4:])
	f.size = int64(binary.LittleEndian.Uint64(mark[12:]))
	f.hasOrigin = true
}

// matches reports whether f describes the given open file.
func (f File) matches(file *os.File) bool {
	o, err := identify(file)
	if f.isCompressed {
		o.readOrigin(file)
	}
	return err == nil && o.ID == f.ID
}
