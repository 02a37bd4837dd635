package supervisor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// sharedSocket is a listening socket that the daemon opens and its children inherit. The socket of an
// [fcgi-program:x] section is open only while a child uses it. As in Supervisor, its Unix socket file stays on
// disk and is replaced when the socket is opened again.
type sharedSocket struct {
	config process.Socket
	log    *slog.Logger
	held   bool // held is true for a member of Sockets, which stays open without children.

	mu       sync.Mutex
	file     *os.File
	users    int
	fileInfo fs.FileInfo         // fileInfo identifies the file of a held Unix socket.
	folder   *sandbox.HeldSocket // folder creates and keeps the directory of that file. It may be nil.
}

// Acquire implements child.Socket.
func (s *sharedSocket) Acquire() (*os.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held && s.users == 0 {
		if err := s.refresh(); err != nil {
			return nil, err
		}
	}
	if err := s.create(); err != nil {
		return nil, err
	}
	s.users++
	return s.file, nil
}

// Release implements child.Socket.
func (s *sharedSocket) Release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users--
	if s.users == 0 && !s.held {
		s.close()
	}
}

// create opens the socket unless it is open. The caller holds mu.
func (s *sharedSocket) create() error {
	if s.file != nil {
		return nil
	}
	s.log.Info("Creating socket " + s.config.URL)
	f, err := s.open()
	if err != nil {
		return fmt.Errorf("create socket %s: %w", s.config.URL, err)
	}
	s.file = f
	return nil
}

// close closes the socket if it is open. The caller holds mu.
func (s *sharedSocket) close() {
	if s.file != nil {
		s.log.Info("Closing socket " + s.config.URL)
		s.file.Close()
		s.file = nil
	}
}

// probe opens and closes the socket, to detect errors before a child needs it.
func (s *sharedSocket) probe() error {
	_, err := s.Acquire()
	if err == nil {
		s.Release()
	}
	return err
}

func (s *sharedSocket) open() (*os.File, error) {
	ln, err := s.listen()
	if err != nil {
		return nil, err
	}
	defer ln.Close()
	f, err := ln.(interface{ File() (*os.File, error) }).File()
	if err != nil {
		return nil, err
	}
	if err = s.prepare(f); err == nil {
		err = setBlocking(f)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	s.recordFile()
	return f, nil
}

// setBlocking puts the socket into blocking mode, which programs expect for accept. The mode is shared by all
// processes that have the socket.
func setBlocking(f *os.File) error {
	return os.NewSyscallError("fcntl", unix.SetNonblock(int(f.Fd()), false))
}

// listen opens the socket. The host * stands for all addresses.
func (s *sharedSocket) listen() (net.Listener, error) {
	address := s.config.Address
	if s.config.Network != "unix" {
		if port, all := strings.CutPrefix(address, "*:"); all {
			address = ":" + port
		}
		return net.Listen(s.config.Network, address)
	}
	if err := s.folder.MakeFolder(); err != nil {
		return nil, err
	}
	info, err := safepath.Stat(address)
	switch {
	case errors.Is(err, fs.ErrNotExist) && s.held:
		if err := makeSocketFolder(filepath.Dir(address)); err != nil {
			return nil, err
		}
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, err
	case s.held:
		if err := (listener.Unix{Path: address}).RemoveStale(context.Background(), s.log); err != nil {
			return nil, err
		}
	case info.Mode().Type() != fs.ModeSocket: // Supervisor would delete such a file.
		return nil, fmt.Errorf("%s exists and is not a socket: move it away or name another path", address)
	default:
		if err := safepath.Remove(address); err != nil {
			return nil, err
		}
	}
	return listener.Bind(context.Background(), address, fs.FileMode(s.config.Mode))
}

// makeSocketFolder creates the missing folders of a path, as systemd does for its sockets, because each boot empties
// /run. They get the mode 0755 whatever the umask is, so that only socket_mode decides who may connect.
func makeSocketFolder(path string) error {
	if _, err := safepath.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := makeSocketFolder(filepath.Dir(path)); err != nil {
		return err
	}
	if err := safepath.MkdirAll(path, 0o755); err != nil {
		return err
	}
	dir, err := safepath.OpenDir(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Chmod(0o755)
}

// prepare applies the configured owner, mode and backlog to the socket.
func (s *sharedSocket) prepare(f *os.File) error {
	if s.config.Network == "unix" {
		if err := safepath.ChownSocket(s.config.Address, s.config.UID, s.config.GID); err != nil {
			return err
		}
		if err := safepath.ChmodSocket(s.config.Address, fs.FileMode(s.config.Mode)); err != nil {
			return err
		}
	}
	if s.config.Backlog > 0 {
		return os.NewSyscallError("listen", unix.Listen(int(f.Fd()), s.config.Backlog))
	}
	return nil
}
