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

// Sockets are the listening sockets of a daemon, which another image of it goes on with: clients that come meanwhile wait in their queues.
type Sockets struct {
	mu     sync.Mutex
	saved  map[string]int // descriptors of the image before, by address
	open   map[string]syscall.Conn
	frozen bool
}

// NewSockets returns a set that begins with what Freeze has returned in the image before; nil for nothing.
func NewSockets(saved map[string]int) *Sockets {
	return &Sockets{saved: saved, open: map[string]syscall.Conn{}}
}

type socketsKey struct{}

// With returns a context in which Listen takes sockets from the set, and adds to it what it opens.
func (s *Sockets) With(ctx context.Context) context.Context {
	return context.WithValue(ctx, socketsKey{}, s)
}

func socketsOf(ctx context.Context) *Sockets {
	s, _ := ctx.Value(socketsKey{}).(*Sockets)
	return s
}

// Freeze returns the descriptors of all open sockets, which survive an exec. Closing a listener leaves its socket open from now on, and its file in place.
func (s *Sockets) Freeze() (map[string]int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.frozen = true
	saved := map[string]int{}
	for address, socket := range s.open {
		conn, err := socket.SyscallConn()
		if err != nil {
			continue // it was closed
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
			return nil, fmt.Errorf("keep the socket %s: %w", address, err)
		}
		saved[address] = fd
	}
	return saved, nil
}

// Release closes the descriptors of the image before. Until then it could go on itself.
func (s *Sockets) Release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, fd := range s.saved {
		unix.Close(fd)
	}
	s.saved = nil
}

// take returns the socket of the image before for an address, nil when there is none.
func (s *Sockets) take(address string) (net.Listener, error) {
	return takeAs(s, address, net.FileListener)
}

func takeAs[T any](s *Sockets, address string, from func(*os.File) (T, error)) (none T, err error) {
	if s == nil {
		return none, nil
	}
	s.mu.Lock()
	kept, there := s.saved[address]
	s.mu.Unlock()
	if !there {
		return none, nil
	}
	fd, err := unix.FcntlInt(uintptr(kept), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return none, fmt.Errorf("take up the socket: %w", err)
	}
	file := os.NewFile(uintptr(fd), address)
	socket, err := from(file)
	if err = errors.Join(err, file.Close()); err != nil {
		return none, fmt.Errorf("take up the socket: %w", err)
	}
	return socket, nil
}

// add has a socket be part of the set. It is known by its address as the configuration has it.
func (s *Sockets) add(address string, socket io.Closer) {
	if conn, ok := socket.(syscall.Conn); ok && s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.open[address] = conn
	}
}

// unlessFrozen calls f, which the next image will know of. It returns false, and does not call f, if there is no time for that.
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

// Tend makes each Unix socket again whose file was removed, and keeps the others young: programs that clean /tmp remove what is old.
func (s *Sockets) Tend() {
	s.mu.Lock()
	open := slices.Collect(maps.Values(s.open))
	s.mu.Unlock()
	for _, socket := range open {
		if l, ok := socket.(*unixListener); ok {
			l.tend()
		}
	}
}
