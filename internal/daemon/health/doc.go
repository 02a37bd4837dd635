// Package health implements the health checks of the daemon itself. Start reading at [Daemon.Checks].
//
// The checks only read published state and never block. Ages are measured with the monotonic clock, which does not
// advance while the host is suspended.
package health
