package logfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Truncated is the notice that Follow emits when the file has shrunk. Supervisor documents the same text.
const Truncated = "==> File truncated <==\n"

// A Follower streams the data that is appended to a log. Each Follower uses one inotify instance, and the
// system limits their number.
type Follower struct {
	path   string
	buffer []byte
	// events is the inotify instance.
	events *os.File
	// content is the file that is currently being read.
	content *Content
	info    os.FileInfo
	// watch is the inotify watch descriptor of the current file.
	watch int
	// at is the position of the next byte to read.
	at Position
}

// A Chunk is data that was appended to a followed log. Data is valid only until the next Chunk is emitted.
type Chunk struct {
	Position
	Data []byte
	// IsTruncated reports that the file was truncated and its earlier content is lost.
	IsTruncated bool
}

// Open returns a Follower that starts back bytes before the end of the log. Follow closes the Follower.
func Open(path string, back int64) (*Follower, error) {
	f, err := open(path)
	if err == nil {
		f.at.Offset = f.content.Size - min(max(back, 0), f.content.Size)
	}
	return f, err
}

// OpenAt is like Open, but resumes at a position, even if that file has since been rotated. If the file has
// been deleted, reading resumes with the files modified after since, the time at which the client disconnected.
// If at.File is 0, the offset refers to the current file.
func OpenAt(path string, at Position, since time.Time) (*Follower, error) {
	f, err := open(path)
	if err != nil {
		return nil, err
	}
	if at.File == 0 || at.File == f.at.File {
		f.at.Offset = max(at.Offset, 0)
		return f, nil
	}
	h, err := OpenHistory(path)
	if err != nil {
		// The log was just deleted, but the open file can still be read.
		return f, nil
	}
	i := h.Index(at.File)
	if i < 0 {
		i = h.indexAfter(at.File, since)
		at.Offset = 0
	}
	if i > 0 {
		if err := f.switchTo(h, i); err != nil {
			f.close()
			return nil, fmt.Errorf("follow log: %w", err)
		}
		f.at.Offset = at.Offset
	}
	return f, nil
}

// indexAfter returns the index of the file that follows the file id. If that file is gone, for example because
// the log was cleared, it returns the oldest file modified after since.
func (h *History) indexAfter(id uint64, since time.Time) int {
	i := h.Index(id)
	if i < 0 {
		i = len(h.files)
		for i > 1 && !h.files[i-1].Changed.After(since) {
			i--
		}
	}
	return i - 1
}

// Position returns the position of the first byte that was not emitted. Call it only after Follow has returned.
func (f *Follower) Position() Position { return f.at }

func open(path string) (*Follower, error) {
	f := &Follower{path: path, buffer: make([]byte, 32<<10)}
	if err := f.start(); err != nil {
		f.close()
		return nil, fmt.Errorf("follow log: %w", err)
	}
	return f, nil
}

// Follow is like Each, but emits plain bytes, and the Truncated notice where data was lost.
func (f *Follower) Follow(ctx context.Context, emit func([]byte) error) error {
	return f.Each(ctx, func(p Chunk) error {
		if p.IsTruncated {
			if err := emit([]byte(Truncated)); err != nil {
				return err
			}
		}
		if len(p.Data) == 0 {
			return nil
		}
		return emit(p.Data)
	})
}

// Each emits the end of the log and then all appended data, until ctx is done or emit fails. It returns that
// error.
//
// When the file is rotated or removed, Each emits the rest of the old file and then the new file, as soon as it
// exists. If several rotations happen while emit blocks, Each emits all files that still exist. A Chunk without
// data announces a new or truncated file.
func (f *Follower) Each(ctx context.Context, emit func(Chunk) error) error {
	defer f.close()
	stop := context.AfterFunc(ctx, func() { f.events.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	for ctx.Err() == nil {
		if err := f.catchUp(ctx, emit); err != nil {
			return err
		}
		if replaced, err := f.followRotation(ctx, emit); err != nil {
			return err
		} else if replaced {
			if err := emit(Chunk{Position: f.at}); err != nil {
				return err
			}
			continue
		}
		// The inotify events only wake the loop. The next iteration inspects the file to see what changed.
		if _, err := f.events.Read(f.buffer); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("follow log: %w", err)
		}
	}
	return ctx.Err()
}

// start opens the file and sets the watches before anything is read, so that no change is missed.
func (f *Follower) start() error {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return fmt.Errorf("inotify: %w", err)
	}
	f.events = os.NewFile(uintptr(fd), "inotify")
	if err := f.watchFolders(); err != nil {
		return err
	}
	file, size, err := openRegular(f.path)
	if err != nil {
		return err
	}
	return f.setFile(&Content{ReaderAt: file, Size: size, file: file}, ID(file))
}

// watchFolders watches the directories of the path and of its link target, so that a new file causes an event.
func (f *Follower) watchFolders() error {
	target, err := safepath.Resolve(f.path, safepath.Read)
	if err != nil {
		return err
	}
	for _, path := range []string{f.path, target} {
		folder := filepath.Dir(path)
		if err := posix.WithDescriptor(f.events, func(fd int) error {
			_, err := unix.InotifyAddWatch(fd, folder, unix.IN_CREATE|unix.IN_MOVED_TO|unix.IN_ONLYDIR)
			return err
		}); err != nil {
			return fmt.Errorf("watch %s: %w", folder, err)
		}
	}
	return nil
}

// setFile starts following a file from its beginning. The file is watched through its descriptor, because its
// name may already refer to another file.
func (f *Follower) setFile(c *Content, id uint64) error {
	if f.content != nil {
		f.content.Close()
	}
	f.content = c
	f.at = Position{File: id}
	var err error
	f.info, err = c.file.Stat()
	if err != nil {
		return err
	}
	name := fmt.Sprintf("/proc/self/fd/%d", c.file.Fd())
	return posix.WithDescriptor(f.events, func(fd int) error {
		if f.watch != 0 {
			// Removing the watch fails harmlessly if the kernel has already dropped it with the deleted file.
			unix.InotifyRmWatch(fd, uint32(f.watch))
		}
		f.watch, err = unix.InotifyAddWatch(fd, name, unix.IN_MODIFY|unix.IN_ATTRIB|unix.IN_MOVE_SELF)
		return err
	})
}

// catchUp emits the data between the current position and the end of the file.
func (f *Follower) catchUp(ctx context.Context, emit func(Chunk) error) error {
	for ctx.Err() == nil {
		n, err := f.content.ReadAt(f.buffer, f.at.Offset)
		if n > 0 {
			p := Chunk{Position: f.at, Data: f.buffer[:n]}
			f.at.Offset += int64(n)
			if err := emit(p); err != nil {
				return err
			}
			continue
		}
		if err != io.EOF {
			return fmt.Errorf("follow log: %w", err)
		}
		// Compressed files are never truncated.
		if _, isPacked := f.content.ReaderAt.(*gzipReader); isPacked {
			return nil
		}
		info, err := f.content.file.Stat()
		if err != nil {
			return fmt.Errorf("follow log: %w", err)
		}
		if info.Size() >= f.at.Offset {
			return nil
		}
		f.at.Offset = 0
		if err := emit(Chunk{Position: f.at, IsTruncated: true}); err != nil {
			return err
		}
	}
	return nil
}

// followRotation switches to the next file if the path refers to a different file, and reports whether it did.
func (f *Follower) followRotation(ctx context.Context, emit func(Chunk) error) (bool, error) {
	named, err := os.Stat(f.path)
	if err != nil || os.SameFile(named, f.info) {
		return false, nil
	}
	h, err := OpenHistory(f.path)
	if err != nil {
		// The new file has already disappeared.
		return false, nil
	}
	// The old file may have grown until the new file appeared, so read its remaining data.
	if err := f.catchUp(ctx, emit); err != nil || ctx.Err() != nil {
		return false, err
	}
	written := f.info.ModTime()
	if info, err := f.content.file.Stat(); err == nil {
		written = info.ModTime()
	}
	for i := h.indexAfter(f.at.File, written); i >= 0; i-- {
		// Files that have disappeared or cannot be read are skipped.
		if f.switchTo(h, i) == nil {
			return true, nil
		}
	}
	return false, nil
}

// switchTo starts reading the i-th file of the history.
func (f *Follower) switchTo(h *History, i int) error {
	c, err := h.Open(h.files[i])
	if err != nil {
		return err
	}
	return f.setFile(c, h.files[i].ID)
}

func (f *Follower) close() {
	if f.content != nil {
		f.content.Close()
	}
	if f.events != nil {
		f.events.Close()
	}
}
