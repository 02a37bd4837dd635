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

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// MaxFileAge is the age at which the daemon refreshes the timestamps of its files. Programs that clean
// temporary directories remove files after about ten days.
const MaxFileAge = 24 * time.Hour

// A unixListener listens at the path of a Unix socket. If the file is removed, maintainFile replaces the
// underlying socket without interrupting Accept.
type unixListener struct {
	Unix
	logger  *slog.Logger
	sockets *Sockets

	mu     sync.Mutex
	socket *net.UnixListener
	// file identifies the socket's file, so that Close does not remove another file at the same path.
	file   fs.FileInfo
	closed bool
	// lastLoggedError is the latest error from recreating the socket. It keeps the same error from being logged
	// twice.
	lastLoggedError string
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
		// If Accept failed because the socket was replaced, the loop continues with the new socket.
		if err == nil || socket == l.current() {
			return conn, err
		}
	}
}

// SyscallConn implements syscall.Conn, which Sockets.Freeze needs to duplicate the descriptor.
func (l *unixListener) SyscallConn() (syscall.RawConn, error) { return l.current().SyscallConn() }

// Addr returns the path, not the temporary name under which the socket was bound.
func (l *unixListener) Addr() net.Addr { return &net.UnixAddr{Name: l.Path, Net: "unix"} }

// Close closes the socket and removes its file. The file stays if another program has replaced it, or if the
// daemon's next binary inherits the socket.
func (l *unixListener) Close() error {
	l.sockets.unlessFrozen(func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.closed = true
		if info, err := os.Lstat(l.Path); err == nil && os.SameFile(info, l.file) {
			safepath.Remove(l.Path)
		}
	})
	return l.current().Close()
}

// maintainFile refreshes the timestamp of the socket's file, or recreates the socket if the file is missing.
// Only one goroutine may call it.
func (l *unixListener) maintainFile() {
	info, err := os.Lstat(l.Path)
	if err == nil && time.Since(info.ModTime()) > MaxFileAge {
		// If Touch fails, the worst outcome is that the file is removed and then recreated.
		_ = safepath.Touch(l.Path, time.Now())
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return
	}
	socket, err := l.createAtPath(context.Background(), l.logger)
	if err == nil {
		info, err = os.Lstat(l.Path)
	}
	if err != nil {
		if l.lastLoggedError != err.Error() {
			l.lastLoggedError = err.Error()
			l.logger.Error("the socket was removed, and cannot be recreated", "path", l.Path, "error", err)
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
			l.file = info
		}
	})
	former.Close()
	// The new socket was not installed, because the daemon is stopping or has frozen its sockets for an exec.
	if former == socket {
		safepath.Remove(l.Path)
		return
	}
	l.lastLoggedError = ""
	l.logger.Warn("the socket was removed, and was recreated", "path", l.Path)
}
