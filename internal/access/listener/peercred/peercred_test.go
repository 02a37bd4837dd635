package peercred

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/netutil"
)

const stranger = 33

// as runs f on a thread whose effective user is uid.
func as(t *testing.T, uid int, f func() error) {
	t.Helper()
	if uid != os.Geteuid() && os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	failed := make(chan error)
	go func() {
		runtime.LockOSThread() // The thread is never unlocked, so it exits with the goroutine.
		const same = ^uintptr(0)
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, same, uintptr(uid), same); errno != 0 {
			failed <- errno
			return
		}
		failed <- f()
	}()
	if err := <-failed; err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, network, address string) net.Listener {
	t.Helper()
	ln, err := net.Listen(network, address)
	if err != nil {
		t.Skip(err)
	}
	return ln
}

// User returns the client's UID for every kind of socket, even if the listener is wrapped further.
func TestUser(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	for _, tt := range []struct{ network, address, dial string }{
		{"tcp4", "127.0.0.1:0", "127.0.0.1"},
		{"tcp", ":0", "127.0.0.1"},
		{"tcp6", "[::1]:0", "::1"},
		{"tcp", ":0", "::1"},
		{"unix", path, ""},
	} {
		for _, remembers := range []bool{false, true} {
			if tt.network == "unix" && !remembers {
				continue
			}
			ln := listen(t, tt.network, tt.address)
			if tt.network == "unix" {
				if err := os.Chmod(path, 0o666); err != nil {
					t.Fatal(err)
				}
				if err := os.Chmod(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.Chmod(filepath.Dir(filepath.Dir(path)), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				uid, err := User(r)
				fmt.Fprint(w, uid, err)
			}))
			server.Listener.Close()
			server.Listener = ln
			if remembers {
				server.Listener = netutil.LimitListener(Listener(ln), 10)
			}
			server.Start()
			network, address := "unix", path
			if tt.network != "unix" {
				_, port, _ := net.SplitHostPort(ln.Addr().String())
				network, address = "tcp", net.JoinHostPort(tt.dial, port)
			}
			for _, uid := range []int{os.Geteuid(), stranger} {
				var c net.Conn
				as(t, uid, func() (err error) {
					c, err = net.Dial(network, address)
					return err
				})
				for range 2 {
					if got := ask(t, c); got != fmt.Sprint(uid, nil) {
						t.Errorf("%s by %s, remembered %v: user %d is %s", tt.address, tt.dial, remembers, uid, got)
					}
				}
				c.Close()
			}
			server.Close()
		}
	}
}

func ask(t *testing.T, c net.Conn) string {
	t.Helper()
	c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, 4096)
	n, err := c.Read(answer)
	if err != nil {
		t.Fatal(err)
	}
	_, body, _ := strings.Cut(string(answer[:n]), "\r\n\r\n")
	return body
}

// pair returns both ends of an IPv4 connection. If mapped is true, the client uses an IPv6 socket.
func pair(t *testing.T, uid int, mapped bool) (client *os.File, server net.Conn) {
	t.Helper()
	ln := listen(t, "tcp4", "127.0.0.1:0")
	defer ln.Close()
	port := ln.Addr().(*net.TCPAddr).Port
	as(t, uid, func() error {
		family, to := syscall.AF_INET, syscall.Sockaddr(&syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
		if mapped {
			family, to = syscall.AF_INET6, &syscall.SockaddrInet6{
				Port: port,
				Addr: [16]byte{10: 0xff, 11: 0xff, 12: 127, 15: 1},
			}
		}
		fd, err := syscall.Socket(family, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		client = os.NewFile(uintptr(fd), "client")
		return syscall.Connect(fd, to)
	})
	server, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); server.Close() })
	return client, server
}

// sock_diag and /proc report the same owner. Neither reports root for a socket that the client has closed.
func TestSources(t *testing.T) {
	for name, find := range map[string]func(remote, local netip.AddrPort) (uint32, error){"sock_diag": querySockDiag,
		"proc": readProc} {
		for _, mapped := range []bool{false, true} {
			client, server := pair(t, stranger, mapped)
			remote, local := server.RemoteAddr().(*net.TCPAddr).AddrPort(), server.LocalAddr().(*net.TCPAddr).AddrPort()
			if uid, err := find(remote, local); uid != stranger || err != nil {
				t.Errorf("%s, mapped %v: %d, %v", name, mapped, uid, err)
			}
			if uid, err := find(local, remote); int(uid) != os.Geteuid() || err != nil {
				t.Errorf("%s, our own end: %d, %v", name, uid, err)
			}
			if err := syscall.Shutdown(int(client.Fd()), syscall.SHUT_WR); err != nil {
				t.Fatal(err)
			}
			if uid, err := find(remote, local); uid != stranger || err != nil {
				t.Errorf("%s, half closed: %d, %v", name, uid, err)
			}
			client.Close()
			if uid, err := find(remote, local); err == nil {
				t.Errorf("%s, closed: user %d", name, uid)
			}
			if uid, err := find(netip.MustParseAddrPort("127.0.0.1:1"), local); err == nil {
				t.Errorf("%s, nobody: user %d", name, uid)
			}
		}
	}
}

// A listening socket at the address of a disconnected client must not be mistaken for that client.
func TestNotAListener(t *testing.T) {
	ln := listen(t, "tcp4", "127.0.0.1:0")
	defer ln.Close()
	at := ln.Addr().(*net.TCPAddr).AddrPort()
	if uid, err := lookUpTCPOwner(at, netip.MustParseAddrPort("127.0.0.1:9")); err == nil {
		t.Errorf("user %d", uid)
	}
}

func BenchmarkOwner(b *testing.B) {
	ln, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer ln.Close()
	c, err := net.Dial("tcp4", ln.Addr().String())
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	for b.Loop() {
		if _, err := lookUpTCPOwner(c.LocalAddr().(*net.TCPAddr).AddrPort(),
			c.RemoteAddr().(*net.TCPAddr).AddrPort()); err != nil {
			b.Fatal(err)
		}
	}
}

// Process returns the peer's PID for a Unix socket, and 0 for TCP.
func TestProcess(t *testing.T) {
	for network, want := range map[string]int{"unix": os.Getpid(), "tcp": 0} {
		address := "127.0.0.1:0"
		if network == "unix" {
			address = filepath.Join(t.TempDir(), "s")
		}
		server := httptest.NewUnstartedServer(
			http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, Process(r)) }))
		server.Listener.Close()
		server.Listener = Listener(listen(t, network, address))
		server.Start()
		c, err := net.Dial(network, server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if got := ask(t, c); got != fmt.Sprint(want) {
			t.Errorf("%s: process %s, want %d", network, got, want)
		}
		c.Close()
		server.Close()
	}
}
