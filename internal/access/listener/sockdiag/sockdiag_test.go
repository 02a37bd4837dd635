package sockdiag

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
)

func TestFind(t *testing.T) {
	kernel, err := Open()
	if err != nil {
		t.Fatal(err)
	}
	defer kernel.Close()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	at := l.Addr().(*net.TCPAddr).AddrPort()
	s, err := kernel.Find(at, netip.AddrPort{})
	if err != nil || s.Peer != 0 || s.Inode == 0 || s.User != uint32(os.Getuid()) {
		t.Errorf("listener: %+v, %v", s, err)
	}
	conn, err := net.Dial("tcp4", at.String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	own := conn.LocalAddr().(*net.TCPAddr).AddrPort()
	if s, err = kernel.Find(own, at); err != nil || s.Peer != at.Port() {
		t.Errorf("connection: %+v, %v", s, err)
	}
	if s, err = kernel.Find(own, netip.AddrPort{}); !errors.Is(err, syscall.ENOENT) {
		t.Errorf("nobody listens: %+v, %v", s, err)
	}
}
