package listener

import (
	"net"
	"testing"

	"golang.org/x/net/nettest"
)

// TestDirect holds a direct connection to the contract of net.Conn: data, deadlines, Close and calls at the same time.
func TestDirect(t *testing.T) {
	nettest.TestConn(t, func() (a, b net.Conn, stop func(), err error) {
		port, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, nil, nil, err
		}
		defer port.Close()
		if a, err = net.Dial("tcp", port.Addr().String()); err != nil {
			return nil, nil, nil, err
		}
		if b, err = port.Accept(); err != nil {
			return nil, nil, nil, err
		}
		a, b = newDirect(a.(*net.TCPConn)), newDirect(b.(*net.TCPConn))
		return a, b, func() {
			a.Close()
			b.Close()
		}, nil
	})
}
