package node_test

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"
)

// TestMain keeps the daemons from asking a name server about this host.
func TestMain(m *testing.M) {
	net.DefaultResolver = &net.Resolver{
		PreferGo: true,
		Dial:     func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
	}
	// The first lookup creates a global channel in package net, which must not belong to a synctest bubble.
	_, _ = net.DefaultResolver.LookupCNAME(context.Background(), "localhost")
	os.Exit(m.Run())
}

// latency is the time that data takes from one node to another.
const latency = time.Millisecond

// network is a sound TCP network in memory.
type network struct{ ports sync.Map }

// port is the listening socket of one daemon. It also owns the connections that the daemon opens.
type port struct {
	network *network
	addr    *net.TCPAddr
	arrived chan net.Conn
	// listening ends with Close, and alive with kill.
	listening, alive    context.Context
	stopListening, kill context.CancelFunc
}

func (n *network) listen(number int) *port {
	p := &port{network: n, addr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: number}, arrived: make(chan net.Conn)}
	p.alive, p.kill = context.WithCancel(context.Background())
	p.listening, p.stopListening = context.WithCancel(p.alive)
	n.ports.Store(p.addr.String(), p)
	return p
}

// Addr implements net.Listener.
func (p *port) Addr() net.Addr { return p.addr }

// Accept implements net.Listener.
func (p *port) Accept() (net.Conn, error) {
	select {
	case c := <-p.arrived:
		return c, nil
	case <-p.listening.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *port) Close() error {
	p.stopListening()
	return nil
}

func (p *port) dial(ctx context.Context, _, address string) (net.Conn, error) {
	refused := &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	time.Sleep(latency)
	found, exists := p.network.ports.Load(address)
	if !exists || p.alive.Err() != nil {
		return nil, refused
	}
	peer := found.(*port)
	near, nearWire := net.Pipe()
	far, farWire := net.Pipe()
	select {
	case peer.arrived <- conn{Conn: far, local: peer.addr, remote: p.addr}:
	case <-peer.listening.Done():
		return nil, refused
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	go p.transmit(nearWire, farWire)
	go peer.transmit(farWire, nearWire)
	return conn{Conn: near, local: p.addr, remote: peer.addr}, nil
}

// transmit carries what the daemon writes on one connection, and then the end of that connection.
func (p *port) transmit(from, to net.Conn) {
	type segment struct {
		data []byte
		due  time.Time
	}
	defer context.AfterFunc(p.alive, func() { from.Close() })()
	segments := make(chan segment, 64)
	defer close(segments)
	go func() {
		defer to.Close()
		for s := range segments {
			time.Sleep(time.Until(s.due))
			_, _ = to.Write(s.data) // After an error, the rest is lost as in TCP.
		}
	}()
	buffer := make([]byte, 4096)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		segments <- segment{data: append([]byte(nil), buffer[:n]...), due: time.Now().Add(latency)}
	}
}

type conn struct {
	net.Conn
	local, remote net.Addr
}

func (c conn) LocalAddr() net.Addr  { return c.local }
func (c conn) RemoteAddr() net.Addr { return c.remote }
