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

	"github.com/supvisors/supvisors/internal/safepath"
)

// Truncated is what Follow emits in the place of lost bytes when the file has become shorter, the text that Supervisor documents.
const Truncated = "==> File truncated <==\n"

// Follow opens a log and follows it; see Open and Follower.Follow.
func Follow(ctx context.Context, path string, back int64, emit func([]byte) error) error {
	f, err := Open(path, back)
	if err != nil {
		return err
	}
	return f.Follow(ctx, emit)
}

// Follower is a log that is to be followed. Each uses one inotify instance, of which the system has a limited number.
type Follower struct {
	path    string
	buffer  []byte
	events  *os.File // of inotify
	content *Content // of the file that is read
	info    os.FileInfo
	watch   int   // of the file
	at      Place // next byte to read
}

// Piece is what was added to a log that is followed. Its data is the caller's until the next one.
type Piece struct {
	Place
	Data []byte
	Anew bool // the file was cut: what it had is lost
}

// Open opens a log to be followed from its last back bytes on. Follow closes it.
func Open(path string, back int64) (*Follower, error) {
	f, err := open(path)
	if err == nil {
		f.at.Offset = f.content.Size - min(max(back, 0), f.content.Size)
	}
	return f, err
}

// OpenAt is Open for a reader that reconnects: it goes on at a place, be it in a file that was rotated meanwhile. since is when the reader left: if the
// file has gone, all is new that was written later. Without a File, the Offset is one in the log itself.
func OpenAt(path string, at Place, since time.Time) (*Follower, error) {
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
		return f, nil // the log has just gone, but for the open file
	}
	i := h.Index(at.File)
	if i < 0 {
		i = h.newer(at.File, since)
		at.Offset = 0
	}
	if i > 0 {
		if err := f.turnTo(h, i); err != nil {
			f.close()
			return nil, fmt.Errorf("follow log: %w", err)
		}
		f.at.Offset = at.Offset
	}
	return f, nil
}

// newer returns the index of the file that follows one: of the oldest one that was written since a time if that has gone, as the log may have been cleared.
func (h *History) newer(id uint64, since time.Time) int {
	i := h.Index(id)
	if i < 0 {
		i = len(h.files)
		for i > 1 && !h.files[i-1].Changed.After(since) {
			i--
		}
	}
	return i - 1
}

// Place returns the one from which on nothing was emitted, when Follow has returned.
func (f *Follower) Place() Place { return f.at }

func open(path string) (*Follower, error) {
	f := &Follower{path: path, buffer: make([]byte, 32<<10)}
	if err := f.start(); err != nil {
		f.close()
		return nil, fmt.Errorf("follow log: %w", err)
	}
	return f, nil
}

// Follow emits what Each does, and Truncated where something is lost.
func (f *Follower) Follow(ctx context.Context, emit func([]byte) error) error {
	return f.Each(ctx, func(p Piece) error {
		if p.Anew {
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

// Each emits the end of the log and then everything that is added to it, until the context ends or emit returns an error, which it returns. When the
// file is rotated or removed, what is left in the old file comes first and then the new file from its start, as soon as there is one. While emit
// waits for a slow reader, several may be rotated: they all come, as long as they are kept. A piece without data tells of a new file, or of one
// that was cut.
func (f *Follower) Each(ctx context.Context, emit func(Piece) error) error {
	defer f.close()
	stop := context.AfterFunc(ctx, func() { f.events.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	for ctx.Err() == nil {
		if err := f.catchUp(ctx, emit); err != nil {
			return err
		}
		if replaced, err := f.replace(ctx, emit); err != nil {
			return err
		} else if replaced {
			if err := emit(Piece{Place: f.at}); err != nil {
				return err
			}
			continue
		}
		// What happened is found by looking at the file: the events only say when.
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
	return f.use(&Content{ReaderAt: file, Size: size, file: file}, ID(file))
}

// watchFolders makes a new file at the path, or at what it links to, an event.
func (f *Follower) watchFolders() error {
	target, err := safepath.Resolve(f.path, safepath.Read)
	if err != nil {
		return err
	}
	for _, path := range []string{f.path, target} {
		folder := filepath.Dir(path)
		if err := f.control(func(fd int) error {
			_, err := unix.InotifyAddWatch(fd, folder, unix.IN_CREATE|unix.IN_MOVED_TO|unix.IN_ONLYDIR)
			return err
		}); err != nil {
			return fmt.Errorf("watch %s: %w", folder, err)
		}
	}
	return nil
}

// use makes a file the one that is followed, from its start. It is watched through its descriptor: its name may mean another file by now.
func (f *Follower) use(c *Content, id uint64) error {
	if f.content != nil {
		f.content.Close()
	}
	f.content = c
	f.at = Place{File: id}
	var err error
	f.info, err = c.file.Stat()
	if err != nil {
		return err
	}
	name := fmt.Sprintf("/proc/self/fd/%d", c.file.Fd())
	return f.control(func(fd int) error {
		if f.watch != 0 {
			unix.InotifyRmWatch(fd, uint32(f.watch)) // fails when the file is gone for good, and the watch with it
		}
		f.watch, err = unix.InotifyAddWatch(fd, name, unix.IN_MODIFY|unix.IN_ATTRIB|unix.IN_MOVE_SELF)
		return err
	})
}

// control calls a function with the descriptor of inotify; File.Fd would make it blocking.
func (f *Follower) control(call func(fd int) error) error {
	raw, err := f.events.SyscallConn()
	if err != nil {
		return err
	}
	var result error
	if err := raw.Control(func(fd uintptr) { result = call(int(fd)) }); err != nil {
		return err
	}
	return result
}

// catchUp emits what the file holds from the place on.
func (f *Follower) catchUp(ctx context.Context, emit func(Piece) error) error {
	for ctx.Err() == nil {
		n, err := f.content.ReadAt(f.buffer, f.at.Offset)
		if n > 0 {
			p := Piece{Place: f.at, Data: f.buffer[:n]}
			f.at.Offset += int64(n)
			if err := emit(p); err != nil {
				return err
			}
			continue
		}
		if err != io.EOF {
			return fmt.Errorf("follow log: %w", err)
		}
		if _, isPacked := f.content.ReaderAt.(*packed); isPacked { // which nobody cuts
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
		if err := emit(Piece{Place: f.at, Anew: true}); err != nil {
			return err
		}
	}
	return nil
}

// replace turns to the next file, if another one has taken the path.
func (f *Follower) replace(ctx context.Context, emit func(Piece) error) (bool, error) {
	named, err := os.Stat(f.path)
	if err != nil || os.SameFile(named, f.info) {
		return false, nil
	}
	h, err := OpenHistory(f.path)
	if err != nil {
		return false, nil // gone again
	}
	// The old file was written until the new one appeared.
	if err := f.catchUp(ctx, emit); err != nil || ctx.Err() != nil {
		return false, err
	}
	written := f.info.ModTime()
	if info, err := f.content.file.Stat(); err == nil {
		written = info.ModTime()
	}
	for i := h.newer(f.at.File, written); i >= 0; i-- {
		if f.turnTo(h, i) == nil { // else it has gone, or cannot be read
			return true, nil
		}
	}
	return false, nil
}

// turnTo begins to read a file of the log.
func (f *Follower) turnTo(h *History, i int) error {
	c, err := h.Open(h.files[i])
	if err != nil {
		return err
	}
	return f.use(c, h.files[i].ID)
}

func (f *Follower) close() {
	if f.content != nil {
		f.content.Close()
	}
	if f.events != nil {
		f.events.Close()
	}
}
