package listener

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/safepath"
)

// Youth is how old the files of a daemon may become. Programs that clean up remove files after ten days or so.
const Youth = 24 * time.Hour

// unixListener is the socket at a path, also when its file was removed and made again.
type unixListener struct {
	Unix
	logger  *slog.Logger
	sockets *Sockets

	mu     sync.Mutex
	socket *net.UnixListener
	file   fs.FileInfo // that of the socket, and when it was last touched
	closed bool
	told   string // why the socket cannot be made again
}

func (l *unixListener) current() *net.UnixListener {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.socket
}

// Accept implements net.Listener.
func (l *unixListener) Accept() (net.Conn, error) {
	for {
		socket := l.current()
		conn, err := socket.Accept()
		if err == nil || socket == l.current() { // else it was replaced
			return conn, err
		}
	}
}

// SyscallConn implements syscall.Conn, for Sockets.
func (l *unixListener) SyscallConn() (syscall.RawConn, error) { return l.current().SyscallConn() }

// Addr returns the path, not the temporary name under which the socket was bound.
func (l *unixListener) Addr() net.Addr { return &net.UnixAddr{Name: l.Path, Net: "unix"} }

// Close removes the file, unless another program has replaced it or the next image of the daemon needs it.
func (l *unixListener) Close() error {
	l.sockets.unlessFrozen(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.closed = true
		if now, err := os.Lstat(l.Path); err == nil && os.SameFile(now, l.file) {
			safepath.Remove(l.Path)
		}
	})
	return l.current().Close()
}

// tend looks after the file of the socket. It is called by one goroutine.
func (l *unixListener) tend() {
	now, err := os.Lstat(l.Path)
	if err == nil && time.Since(now.ModTime()) > Youth {
		_ = safepath.Touch(l.Path, time.Now()) // without it, the worst is that the file is removed and made again
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return
	}
	socket, err := l.make(context.Background(), l.logger)
	if err == nil {
		now, err = os.Lstat(l.Path)
	}
	if err != nil {
		if l.told != err.Error() {
			l.told = err.Error()
			l.logger.Error("the socket was removed, and cannot be made again", "path", l.Path, "error", err)
		}
		return
	}
	former := socket
	l.sockets.unlessFrozen(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if !l.closed {
			former = l.socket
			l.socket = socket
			l.file = now
		}
	})
	former.Close()
	if former == socket { // the daemon ends, or the next image has the socket without a file
		safepath.Remove(l.Path)
		return
	}
	l.told = ""
	l.logger.Warn("the socket was removed, and was made again", "path", l.Path)
}
