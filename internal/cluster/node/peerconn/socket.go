package peerconn

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// setAckTimeout sets how long sent data may stay unacknowledged. Zero means the default of the system.
func setAckTimeout(conn net.Conn, timeout time.Duration) {
	withSocket(conn, func(fd int) {
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
	})
}

// readRoundTrip returns the kernel's estimate of the round trip, or zero. It includes the variation, because the mean
// lags far behind on a link that has just filled up.
func readRoundTrip(conn net.Conn) (roundTrip time.Duration) {
	withSocket(conn, func(fd int) {
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			roundTrip = time.Duration(info.Rtt+info.Rttvar) * time.Microsecond
		}
	})
	return roundTrip
}

// withSocket calls f with the socket of a connection. Errors of the socket are ignored, because they mean that the
// connection is closed, which the request notices.
func withSocket(conn net.Conn, f func(fd int)) {
	switch conn := conn.(type) {
	case interface{ NetConn() net.Conn }:
		withSocket(conn.NetConn(), f)
	case syscall.Conn:
		if raw, err := conn.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { f(int(fd)) })
		}
	}
}
