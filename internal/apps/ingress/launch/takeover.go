package launch

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// socketNameFormat names the control socket of an ingress in the state folder, after its pid and start time. The
// daemon creates the file, so its successor can trust the name when it has to kill that process.
const socketNameFormat = "ingress-%d-%d.sock"

// diskTimeout is how long the Manager waits for a file operation before it continues without the result.
const diskTimeout = 2 * time.Second

func socketName(id leftover.Process) string { return fmt.Sprintf(socketNameFormat, id.PID, id.Started) }

// adoptPredecessors connects to the ingress processes of the previous daemon.
func (m *Manager) adoptPredecessors() {
	entries, _ := os.ReadDir(m.cfg.Dir) // Without the folder, there are no predecessors.
	for _, entry := range entries {
		var id leftover.Process
		if _, err := fmt.Sscanf(entry.Name(), socketNameFormat, &id.PID, &id.Started); err != nil {
			continue
		}
		// The peer will get private keys, so the file must come from a daemon.
		info, err := entry.Info()
		if err != nil || info.Mode().Type() != os.ModeSocket || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
			continue
		}
		var conn *net.UnixConn
		err = withSocketAddress(m.cfg.Dir, entry.Name(), func(address *net.UnixAddr) (err error) {
			conn, err = net.DialUnix("unix", nil, address)
			return err
		})
		if err != nil {
			// Usually the ingress has ended. Otherwise it retires when its file is gone.
			m.removeSocketFile(id)
			continue
		}
		m.hasInherited = true
		m.newInstance(adoptProcess(m.cfg.Spawner, id), conn).follow(m.cfg.Options.AccessLog)
	}
}

// offerToSuccessors creates the socket at which the next daemon finds this ingress.
func (in *instance) offerToSuccessors() error {
	dir := in.m.cfg.Dir
	if dir == "" {
		return errors.New("the daemon has no state folder of its own")
	}
	return awaitDisk(func() error {
		return withSocketAddress(dir, socketName(in.process.Process), in.listenForDaemons)
	})
}

func (in *instance) listenForDaemons(address *net.UnixAddr) error {
	ln, err := net.ListenUnix("unix", address)
	if err != nil {
		return err
	}
	defer ln.Close()
	if err := os.Chmod(address.Name, 0o600); err != nil {
		return err
	}
	file, err := unix.Open(address.Name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return os.NewSyscallError("open", err)
	}
	defer unix.Close(file)
	socket, err := control.Duplicate(ln)
	if err != nil {
		return err
	}
	defer control.CloseSockets(socket)
	err = in.call(control.Request{Op: control.AcceptDaemons}, socket, control.Socket(file))
	ln.SetUnlinkOnClose(err != nil)
	return err
}

func (m *Manager) removeSocketFile(id leftover.Process) {
	if m.cfg.Dir != "" {
		// After an error, the next daemon removes the file.
		_ = awaitDisk(func() error { return os.Remove(filepath.Join(m.cfg.Dir, socketName(id))) })
	}
}

// withSocketAddress calls use with an address for a file in dir, even if its path is too long for a Unix socket.
func withSocketAddress(dir, name string, use func(*net.UnixAddr) error) error {
	path := filepath.Join(dir, name)
	if len(path) >= len(unix.RawSockaddrUnix{}.Path) {
		folder, err := os.Open(dir)
		if err != nil {
			return err
		}
		defer folder.Close()
		path = fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), name)
	}
	return use(&net.UnixAddr{Net: "unix", Name: path})
}

// awaitDisk runs f, and waits for it no longer than diskTimeout.
func awaitDisk(f func() error) error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	select {
	case err := <-result:
		return err
	case <-time.After(diskTimeout):
		return fmt.Errorf("the state folder has not responded for %v", diskTimeout)
	}
}
