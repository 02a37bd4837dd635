package child

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// notifySocketPrefix is the prefix of the names of sd_notify sockets.
const notifySocketPrefix = "supvisors-notify-"

// notifySocketDir returns the directory for sd_notify sockets, or "" if there is none. The directory is in
// memory, is not cleaned automatically, and is accessible to all users that programs may run as.
func notifySocketDir() string {
	if os.Geteuid() == 0 {
		return "/run"
	}
	return os.Getenv("XDG_RUNTIME_DIR")
}

// bindNotifySocket binds an sd_notify socket to a new name. Like systemd, it prefers a path, because a program
// in its own network namespace cannot reach an abstract socket.
func bindNotifySocket(fd int) (name string, err error) {
	name = notifySocketPrefix + rand.Text()
	if folder := notifySocketDir(); filepath.IsAbs(folder) {
		path := filepath.Join(folder, name)
		if unix.Bind(fd, &unix.SockaddrUnix{Name: path}) == nil {
			return path, os.Chmod(path, 0o666)
		}
	}
	name = "@" + name
	return name, unix.Bind(fd, &unix.SockaddrUnix{Name: name})
}

// removeNotifySocket removes the file of a socket, unless the socket is abstract.
func removeNotifySocket(name string) {
	if filepath.IsAbs(name) {
		_ = os.Remove(name) // An error means that the file is already gone.
	}
}

// removeStaleNotifySockets removes the sd_notify sockets of killed daemons, which refuse connections.
func removeStaleNotifySockets() {
	left, _ := filepath.Glob(filepath.Join(notifySocketDir(), notifySocketPrefix+"*"))
	for _, path := range left {
		fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return
		}
		if errors.Is(unix.Connect(fd, &unix.SockaddrUnix{Name: path}), unix.ECONNREFUSED) {
			removeNotifySocket(path)
		}
		unix.Close(fd)
	}
}
