package logfile

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/safepath"
)

// ID tells which file it is. It stays when the file is renamed or compressed, and no later file gets it, unless the file system does not know when
// files were made.
func ID(file *os.File) uint64 {
	f, _ := identify(file)
	return f.ID
}

// identifyPath describes the file at a path.
func identifyPath(path string) (File, error) {
	// Most of the names that a History tries do not exist, which one system call can tell.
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
	var s unix.Stat_t // an old kernel, or a container that forbids the other call
	err = unix.Fstat(fd, &s)
	return File{ID: s.Ino, Changed: time.Unix(s.Mtim.Unix()), size: s.Size, mode: s.Mode}, err
}

// same reports whether two files of a log have the same content: they are one, or the first is about to be replaced by the other.
func (f File) same(o File) bool {
	return f.ID == o.ID && (f.packed == o.packed || f.Changed.Equal(o.Changed) && f.size == o.size)
}

// A mark is in the header of a compressed file, as the extra field that RFC 1952 describes: the ID and the size of the file that it was made of.
const markLen = 20

func (f File) mark() []byte {
	mark := append(make([]byte, 0, markLen), 'S', 'V', markLen-4, 0)
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(mark, f.ID), uint64(f.size))
}

// readMark has a compressed file be known as the one that it was made of. Without a mark, somebody else has made it.
func (f *File) readMark(r io.ReaderAt) {
	var head [12 + markLen]byte // up to the length of extra fields, and the first of them
	if n, _ := r.ReadAt(head[:], 0); n < len(head) {
		return
	}
	const extra = 1 << 2 // among the flags
	mark := head[12:]
	if head[0] != 0x1f || head[1] != 0x8b || head[3]&extra == 0 || mark[0] != 'S' || mark[1] != 'V' ||
		mark[2] != markLen-4 || mark[3] != 0 {
		return
	}
	f.ID, f.size, f.marked = binary.LittleEndian.Uint64(mark[4:]), int64(binary.LittleEndian.Uint64(mark[12:])), true
}

// is reports whether an open file is this one.
func (f File) is(file *os.File) bool {
	o, err := identify(file)
	if f.packed {
		o.readMark(file)
	}
	return err == nil && o.ID == f.ID
}
