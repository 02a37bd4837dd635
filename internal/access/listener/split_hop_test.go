package listener

import (
	"io"
	"net"
	"testing"
	"time"
)

func TestHopsKeepTheirDescriptor(t *testing.T) {
	s, addr := start(t, time.Hour)
	refused := dial(t, addr)
	refused.SetDeadline(time.Now().Add(time.Minute))
	refused.Write([]byte{HopByte})
	if _, err := refused.Read(make([]byte, 1)); err != io.EOF {
		t.Fatalf("a hop to a closed outlet got %v, want EOF", err)
	}

	if err := s.Hops.Open(); err != nil {
		t.Fatal(err)
	}
	out := dial(t, addr)
	out.Write([]byte{HopByte, 'x'})
	out.Close()
	in, err := s.Hops.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	rest, _ := io.ReadAll(in)
	if _, isTCP := in.(*net.TCPConn); !isTCP || string(rest) != "x" {
		t.Errorf("got a %T with %q, want the TCP connection after its first byte", in, rest)
	}
}
