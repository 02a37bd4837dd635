package node

import (
	"context"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// linkConnectTimeout limits the TCP handshake of a link.
	linkConnectTimeout = 5 * time.Second
	// linkConnectPeriod is the time between attempts to connect. The kernel doubles its own delay each time, and would
	// notice the end of a dropout seconds late.
	linkConnectPeriod = time.Second
)

// connectEagerly calls connect once per linkConnectPeriod, and returns the first result. Earlier attempts continue
// meanwhile, because their responses may only be slow.
func connectEagerly(ctx context.Context, connect func(context.Context) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, linkConnectTimeout)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results := make(chan result)
	attempt := func() {
		conn, err := connect(ctx)
		select {
		case results <- result{conn: conn, err: err}:
		case <-ctx.Done():
			if err == nil {
				conn.Close()
			}
		}
	}
	for {
		go attempt()
		select {
		case r := <-results:
			return r.conn, r.err
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(linkConnectPeriod):
		}
	}
}

// A linkConn is a TCP connection that fails if an acknowledgement is overdue. After a network outage, reconnecting is
// quicker than waiting for the next retransmission. On a slow link, reconnecting takes longer, so the timeout grows
// with the measured round trip.
type linkConn struct {
	net.Conn
	raw        syscall.RawConn
	ackTimeout time.Duration
}

func dialLink(ctx context.Context, address string, ackTimeout time.Duration) (net.Conn, error) {
	conn, err := connectEagerly(ctx, func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	})
	if err != nil {
		return nil, err
	}
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &linkConn{Conn: conn, raw: raw, ackTimeout: ackTimeout}, nil
}

// Write implements net.Conn.
func (c *linkConn) Write(data []byte) (int, error) {
	if err := c.raw.Control(c.adjustTimeout); err != nil {
		return 0, err
	}
	return c.Conn.Write(data)
}

// adjustTimeout adds the time for two retransmissions, the second with a doubled delay (RFC 6298).
func (c *linkConn) adjustTimeout(fd uintptr) {
	timeout := c.ackTimeout
	if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
		timeout += 3 * time.Duration(info.Rtt+4*info.Rttvar) * time.Microsecond
	}
	// Without the option, the link works too, but recovers more slowly.
	_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
}
