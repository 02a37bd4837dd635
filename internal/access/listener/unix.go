package listener

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/hostport"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// maxStaleRetries limits the attempts to replace a stale socket if another program keeps recreating the file.
const maxStaleRetries = 5

// probeTimeout limits the connection attempt that checks whether an existing socket is in use.
const probeTimeout = 2 * time.Second

// Unix holds the settings of a Unix domain socket from the [unix_http_server] section.
type Unix struct {
	Path     string
	Mode     fs.FileMode // Mode holds the permission bits from the option chmod.
	UID, GID int         // UID and GID come from the option chown. A value of -1 leaves the ID unchanged.
	// SkipsMaintenance keeps [Sockets.MaintainFiles] away from the file, for a socket on a disk that may hang.
	SkipsMaintenance bool
}

// Listen opens the socket, or reuses an inherited one; see [Sockets]. It creates the socket under a temporary
// name in the same directory, and links it to Path once it is ready. If a socket at Path accepts connections,
// the error wraps EADDRINUSE. Otherwise that socket is stale, and Listen replaces it.
//
// Errors have the type [*OpenError], except when the chown is not permitted, for which Supervisor has its own
// message.
//
// Closing the listener removes Path, unless another program has replaced it meanwhile.
func (u Unix) Listen(ctx context.Context, logger *slog.Logger) (net.Listener, error) {
	sockets := socketsFromContext(ctx)
	inherited, err := sockets.inheritListener(u.Path)
	// An inherited socket is useless if its file was removed, for example by a program that cleans /tmp.
	if _, statErr := os.Lstat(u.Path); inherited != nil && statErr != nil {
		inherited.Close()
		inherited = nil
	}
	l := &unixListener{Unix: u, logger: logger, sockets: sockets}
	if inherited != nil {
		l.socket = inherited.(*net.UnixListener)
		l.socket.SetUnlinkOnClose(false)
	} else if err == nil {
		l.socket, err = u.createAtPath(ctx, logger)
	}
	if err == nil {
		l.file, err = os.Lstat(u.Path)
		if err == nil {
			sockets.add(u.Path, l)
			return l, nil
		}
		l.socket.Close()
	}
	var denied *chownError
	if errors.As(err, &denied) {
		return nil, err
	}
	return nil, &OpenError{Address: u.Path, Err: err}
}

// createAtPath creates a new listening socket at u.Path, and replaces a stale socket there.
func (u Unix) createAtPath(ctx context.Context, logger *slog.Logger) (*net.UnixListener, error) {
	temp := hostport.TemporaryUnixPath(u.Path, os.Getpid())
	if n := max(len(temp), len(u.Path)); n > hostport.MaxUnixPath {
		return nil, fmt.Errorf("the socket path needs %d bytes, and the system allows at most %d",
			n, hostport.MaxUnixPath)
	}
	removeAbandoned(ctx, filepath.Dir(u.Path), logger)
	ln, err := u.createTemporary(ctx, temp)
	if err != nil {
		return nil, err
	}
	defer safepath.Remove(temp)
	for range maxStaleRetries {
		if err = safepath.Link(temp, u.Path); err == nil {
			return ln, nil
		}
		if !errors.Is(err, fs.ErrExist) {
			break
		}
		if err = u.RemoveStale(ctx, logger); err != nil {
			break
		}
	}
	ln.Close()
	return nil, err
}

// removeAbandoned removes the temporary sockets of daemons that were killed while they created them. A failure is
// harmless, and is ignored.
func removeAbandoned(ctx context.Context, dir string, logger *slog.Logger) {
	names, _ := fs.Glob(os.DirFS(dir), ".[1-9]*.sock")
	for _, name := range names {
		var pid int
		if _, err := fmt.Sscanf(name, hostport.TemporaryUnixName, &pid); err == nil && unix.Kill(pid, 0) == unix.ESRCH {
			_ = Unix{Path: filepath.Join(dir, name)}.RemoveStale(ctx, logger)
		}
	}
}

// createTemporary creates a listening socket with its final mode and owner at the path temp. The mode is set
// before the file exists, so that unauthorized users can never connect.
func (u Unix) createTemporary(ctx context.Context, temp string) (*net.UnixListener, error) {
	if err := safepath.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	ln, err := Bind(ctx, temp, u.Mode)
	if err != nil {
		return nil, err
	}
	if err = safepath.ChmodSocket(temp, u.Mode.Perm()); err == nil && (u.UID >= 0 || u.GID >= 0) {
		if err = safepath.ChownSocket(temp, u.UID, u.GID); errors.Is(err, unix.EPERM) {
			err = &chownError{u: u}
		}
	}
	if err != nil {
		ln.Close()
		safepath.Remove(temp)
		return nil, err
	}
	return ln, nil
}

// Bind creates a listening socket whose file has at most the permissions of mode, and stays when the socket is closed.
// It refuses a path that leads through a link which another user has planted.
func Bind(ctx context.Context, path string, mode fs.FileMode) (*net.UnixListener, error) {
	lc := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		var err error
		if cerr := c.Control(func(fd uintptr) { err = unix.Fchmod(int(fd), uint32(mode.Perm())) }); cerr != nil {
			return cerr
		}
		return err
	}}
	var ln *net.UnixListener
	// Linux cannot bind relative to a descriptor, and servers such as Puma find an inherited socket by the path that
	// it was bound to. So the whole path is bound, and the file must then be in the directory that was checked.
	err := safepath.At(path, func(dir int, name string) error {
		l, err := lc.Listen(ctx, "unix", path)
		if err != nil {
			return err
		}
		ln = l.(*net.UnixListener)
		ln.SetUnlinkOnClose(false)
		var st unix.Stat_t
		if err := unix.Fstatat(dir, name, &st, unix.AT_SYMLINK_NOFOLLOW); err != nil {
			ln.Close()
			return fmt.Errorf("%s was moved while it was being created: %w", path, err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return ln, nil
}

// RemoveStale removes the file at u.Path if it is a socket without a listener. If a process listens there, the error
// wraps EADDRINUSE.
func (u Unix) RemoveStale(ctx context.Context, logger *slog.Logger) error {
	info, err := os.Lstat(u.Path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case info.Mode().Type() != fs.ModeSocket:
		return errors.New("the file exists and is not a socket")
	}
	d := net.Dialer{Timeout: probeTimeout}
	conn, err := d.DialContext(ctx, "unix", u.Path)
	if err == nil {
		conn.Close()
		return syscall.EADDRINUSE
	}
	if !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, fs.ErrNotExist) {
		// Another error, such as a full backlog, means that a process still listens on the socket.
		return fmt.Errorf("%w: %w", syscall.EADDRINUSE, err)
	}
	logger.Warn("unlinking stale socket", "path", u.Path)
	if err = safepath.Remove(u.Path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// A chownError reports, in Supervisor's words, that the current user may not change the owner of the socket.
type chownError struct{ u Unix }

func (e *chownError) Error() string {
	name := strconv.Itoa(os.Geteuid())
	if u, err := user.LookupId(name); err == nil {
		name = u.Username
	}
	return fmt.Sprintf(`Not permitted to chown %s to uid/gid (%d, %d); `+
		`adjust "sockchown" value in config file or on command line `+
		`to values that the current user (%s) can successfully chown`, e.u.Path, e.u.UID, e.u.GID, name)
}

func (e *chownError) Unwrap() error { return fs.ErrPermission }
