package listener

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Sockets is the set of a daemon's listening sockets. When the daemon executes a new binary, the new binary
// inherits them. Clients that connect meanwhile wait in the listen backlog.
type Sockets struct {
	mu sync.Mutex
	// inherited holds the file descriptors from the previous binary, by address.
	inherited map[string]int
	open      map[string]syscall.Conn
	frozen    bool
}

// NewSockets returns a set that inherits the descriptors that Freeze returned in the previous binary. The map
// is nil on a fresh start.
func NewSockets(saved map[string]int) *Sockets {
	return &Sockets{inherited: saved, open: map[string]syscall.Conn{}}
}

type socketsKey struct{}

// With returns a context that makes this package's Listen methods reuse inherited sockets and register new ones
// in s.
func (s *Sockets) With(ctx context.Context) context.Context {
	return context.WithValue(ctx, socketsKey{}, s)
}

func socketsFromContext(ctx context.Context) *Sockets {
	s, _ := ctx.Value(socketsKey{}).(*Sockets)
	return s
}

// Freeze prepares the sockets for an exec. It returns duplicates of their descriptors that survive the exec, by
// address. Afterwards, closing a listener neither closes the underlying socket nor removes its file.
func (s *Sockets) Freeze() (map[string]int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.frozen = true
	saved := map[string]int{}
	for address, socket := range s.open {
		conn, err := socket.SyscallConn()
		if err != nil {
			continue // The socket is already closed.
		}
		var fd int
		if cerr := conn.Control(func(own uintptr) { fd, err = unix.Dup(int(own)) }); cerr != nil {
			continue
		}
		if err != nil {
			for _, fd := range saved {
				unix.Close(fd)
			}
			s.frozen = false
			return nil, fmt.Errorf("cannot keep the socket %s open for the upgraded daemon: %w", address, err)
		}
		saved[address] = fd
	}
	return saved, nil
}

// Release closes the inherited descriptors. They stay open until then so that a rollback to the previous binary
// can still use them.
func (s *Sockets) Release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, fd := range s.inherited {
		unix.Close(fd)
	}
	s.inherited = nil
}

// inheritListener returns a listener for the inherited socket with this address, or nil if there is none.
func (s *Sockets) inheritListener(address string) (net.Listener, error) {
	return inheritSocket(s, address, net.FileListener)
}

func inheritSocket[T any](s *Sockets, address string, from func(*os.File) (T, error)) (none T, err error) {
	if s == nil {
		return none, nil
	}
	s.mu.Lock()
	inheritedFD, exists := s.inherited[address]
	s.mu.Unlock()
	if !exists {
		return none, nil
	}
	fd, err := unix.FcntlInt(uintptr(inheritedFD), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return none, fmt.Errorf("reuse the inherited socket: %w", err)
	}
	file := os.NewFile(uintptr(fd), address)
	socket, err := from(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return none, fmt.Errorf("reuse the inherited socket: %w", err)
	}
	return socket, nil
}

// add registers an open socket under its configured address.
func (s *Sockets) add(address string, socket io.Closer) {
	if conn, ok := socket.(syscall.Conn); ok && s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.open[address] = conn
	}
}

// unlessFrozen calls f and returns true. It holds the lock during the call, so that Freeze cannot run
// concurrently and the next binary inherits the changes that f makes. If Freeze has already run, unlessFrozen
// returns false without calling f.
func (s *Sockets) unlessFrozen(f func()) bool {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.frozen {
			return false
		}
	}
	f()
	return true
}

// MaintainFiles recreates each Unix socket whose file was removed. It also refreshes the timestamps of the
// other socket files, because programs that clean /tmp remove old files.
func (s *Sockets) MaintainFiles() {
	s.mu.Lock()
	open := slices.Collect(maps.Values(s.open))
	s.mu.Unlock()
	for _, socket := range open {
		if l, ok := socket.(*unixListener); ok && !l.SkipsMaintenance {
			l.maintainFile()
		}
	}
}
