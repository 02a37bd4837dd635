package child

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// sayTo runs in a child and sends a message to an sd_notify socket.
func sayTo(name, text string) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM, 0)
	if err == nil {
		err = unix.Sendto(fd, []byte(text), 0, &unix.SockaddrUnix{Name: name})
	}
	if err != nil {
		panic(err)
	}
}

// TestNoticeSocket checks that any user can write to an sd_notify socket, even from another network namespace,
// and that the socket is removed afterwards.
func TestNoticeSocket(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	}
	stale := filepath.Join(notifySocketDir(), notifySocketPrefix+"of-a-killed-daemon"+filepath.Base(t.TempDir()))
	old, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.Bind(old, &unix.SockaddrUnix{Name: stale}); err != nil {
		t.Skipf("needs a folder for sockets: %v", err)
	}
	unix.Close(old)

	s, err := NewSystem(slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	n, err := s.listenNotify(func() {})
	if err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(n.name)
	if err != nil || info.Mode().Perm() != 0o666 {
		t.Errorf("%v, %v", info, err)
	}
	if _, err := os.Lstat(stale); err == nil {
		t.Errorf("%s is still there", stale)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, "play", "notify", n.name, "READY=1")
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, strings.TrimSpace(string(out)))
	}
	if text, from := n.read(); string(text) != "READY=1" || from == nil || int(from.Uid) != os.Geteuid() {
		t.Errorf("%q from %+v", text, from)
	}
	n.close()
	if _, err := os.Lstat(n.name); err == nil {
		t.Errorf("%s is still there", n.name)
	}
}
