package probe

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

const (
	// patience is the timeout of a check that should get a response, even on a busy machine.
	patience = 30 * time.Second
	// noResponse is the result of expectAnswer for a server that hangs.
	noResponse = "no response within 0.5 s"
)

// answer runs a check that is written in configuration syntax, and returns its first result.
func answer(t *testing.T, check string, timeout time.Duration) error {
	t.Helper()
	c, err := process.ParseCheck(check)
	if err != nil {
		t.Fatal(err)
	}
	p := New()
	defer p.Close()
	told := make(chan error, 100)
	p.Start(Request{Check: c, Timeout: timeout}, func(err error) { told <- err })
	select {
	case err := <-told:
		return err
	case <-time.After(time.Minute):
		t.Fatalf("%s: nothing is told", check)
		return nil
	}
}

func expectAnswer(t *testing.T, check, want string) {
	t.Helper()
	timeout := patience
	if want == noResponse {
		timeout = 500 * time.Millisecond
	}
	got := ""
	if err := answer(t, check, timeout); err != nil {
		got = err.Error()
	}
	if got != want {
		t.Errorf("%s: %q, want %q", check, got, want)
	}
}

func listen(t *testing.T, network, address string) net.Listener {
	t.Helper()
	l, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func port(l net.Listener) string {
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port
}

func TestTCP(t *testing.T) {
	four := listen(t, "tcp4", "127.0.0.1:0")
	for _, host := range []string{"127.0.0.1", "localhost", "LocalHost", "", "0.0.0.0", "[::ffff:127.0.0.1]"} {
		expectAnswer(t, "tcp://"+host+":"+port(four), "")
	}
	if six, err := net.Listen("tcp6", "[::1]:0"); err == nil {
		for _, host := range []string{"[::1]", "localhost", "[::]"} {
			expectAnswer(t, "tcp://"+host+":"+port(six), "")
		}
		six.Close()
		expectAnswer(t, "tcp://[::1]:"+port(six), "refused")
	}
	four.Close()
	expectAnswer(t, "tcp://127.0.0.1:"+port(four), "refused")
	expectAnswer(t, "tcp://localhost:"+port(four), "refused")
}

// Host names are resolved through the dialer.
func TestDial(t *testing.T) {
	l := listen(t, "tcp", "127.0.0.1:0")
	for _, address := range []string{"localhost:http", "db:5432", "[fe80::1%eth0]:80"} {
		if look, _ := newTCPCheck(address); look() != errWouldBlock {
			t.Errorf("%s is looked at", address)
		}
	}
	if err := dial(t.Context(), "localhost:"+port(l)); err != nil {
		t.Error(err)
	}
	l.Close()
	if err := dial(t.Context(), "localhost:"+port(l)); err == nil || err.Error() != "refused" {
		t.Errorf("%v, want refused", err)
	}
}

// A server does not notice a tcp:// check, whether the check is blocking or not.
func TestUnnoticed(t *testing.T) {
	l := listen(t, "tcp", "127.0.0.1:0")
	for range 10 {
		expectAnswer(t, "tcp://"+l.Addr().String(), "")
		if err := dial(t.Context(), l.Addr().String()); err != nil {
			t.Fatal(err)
		}
	}
	own, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	for others := 0; ; others++ {
		accepted, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer accepted.Close()
		if accepted.RemoteAddr().String() == own.LocalAddr().String() {
			// On a busy machine, the kernel may occasionally send the delayed handshake packet.
			if others > 2 {
				t.Errorf("%d of 20 questions were noticed", others)
			}
			return
		}
	}
}

// fullPort returns the address of a server whose queue of connections is full.
func fullPort(t *testing.T) string {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Close(fd) })
	if err := errors.Join(unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}),
		unix.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	own, _ := unix.Getsockname(fd)
	address := (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: own.(*unix.SockaddrInet4).Port}).String()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return address
}

// The check fails for a program whose accept queue is full.
func TestFull(t *testing.T) {
	expectAnswer(t, "tcp://"+fullPort(t), noResponse)

	path := filepath.Join(t.TempDir(), "socket")
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	if err := errors.Join(unix.Bind(fd, &unix.SockaddrUnix{Name: path}), unix.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	expectAnswer(t, "unix://"+path, "")
	expectAnswer(t, "unix://"+path, "too many connections wait to be accepted")
}

// A socket that connects to itself, which can happen without a listener, does not count as a success.
func TestItself(t *testing.T) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	own, _ := unix.Getsockname(fd)
	if err := unix.Connect(fd, own); err != nil || !isSelfConnected(fd) {
		t.Errorf("it is not noticed: %v", err)
	}
}

func TestUnix(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a socket, größer")
	expectAnswer(t, "unix://"+path, "no such file or directory")
	l := listen(t, "unix", path)
	expectAnswer(t, "unix://"+path, "")
	l.(*net.UnixListener).SetUnlinkOnClose(false)
	l.Close()
	expectAnswer(t, "unix://"+path, "refused")
	expectAnswer(t, "unix:///"+strings.Repeat("x", 107), "the path of a socket has 107 bytes at most, not 108")
	expectAnswer(t, "unix:///"+strings.Repeat("x", 106), "no such file or directory")
}

func TestUnixInPrivateTmp(t *testing.T) {
	// The path is too long for a socket address.
	dir := filepath.Join(t.TempDir(), strings.Repeat("x", 120))
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	isKnown := false
	look := newPrivateUnixCheck("/tmp/app.sock", func(string) (string, bool) { return dir + "/app.sock", isKnown })
	if err := look(); !errors.Is(err, ErrNotPerformed) {
		t.Errorf("before the folder is known: got %v, want ErrUnasked", err)
	}
	isKnown = true
	if err, want := look(), "no such file or directory in its private /tmp"; err == nil || err.Error() != want {
		t.Errorf("without a socket: got %v, want %q", err, want)
	}
	t.Chdir(dir)
	listen(t, "unix", "app.sock")
	if err := look(); err != nil {
		t.Errorf("with a socket: got %v, want no error", err)
	}
}

// A lack of resources in the daemon does not count as a failure of the program.
func TestUnasked(t *testing.T) {
	l := listen(t, "tcp", "127.0.0.1:0")
	look, _ := newTCPCheck(l.Addr().String())
	page := func() error { return newHTTPCheckFunc("http://"+l.Addr().String(), nil)(t.Context()) }

	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	answers := []error{look(), newUnixCheck("/nowhere")(), page()}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	for _, err := range answers {
		if !errors.Is(err, ErrNotPerformed) || err.Error() != "the health check could not run: too many open files, raise minfds" {
			t.Errorf("%v", err)
		}
	}
	if err := look(); err != nil {
		t.Error(err)
	}
}
