package process

import (
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// nextReadyCheckWithin exceeds the longest pause between two attempts of a ready_check.
	nextReadyCheckWithin = 2 * time.Second
	// maxReadyExtension limits how long a start outlasts ready_timeout while the daemon cannot perform the check.
	maxReadyExtension = 10 * time.Minute
)

// ConnectsToOwnSocket reports whether a check only opens a connection, and does so to a socket that the daemon holds
// for the process. The kernel accepts such a connection whatever the program does. Of a TCP address, only the port is
// compared, because a host has many names.
func (s *Spec) ConnectsToOwnSocket(c Check) bool {
	if c.Kind != CheckTCP && c.Kind != CheckUnix {
		return false
	}
	isTarget := func(url string) bool { return url != "" && socketKey(url) == socketKey(c.Target) }
	return isTarget(s.FastCGI) || slices.ContainsFunc(s.Sockets, func(own Socket) bool { return isTarget(own.URL) })
}

// socketKey returns the path of a unix:// URL, or the port of a tcp:// URL.
func socketKey(url string) string {
	if path, isUnix := strings.CutPrefix(url, "unix://"); isUnix {
		return filepath.Clean(path)
	}
	_, port, _ := net.SplitHostPort(strings.TrimPrefix(url, "tcp://")) // The parser has checked the address.
	return port
}

// ReadyDelay returns the time from the spawn to the first attempt of the ready_check. A check that would pass without
// the program does not replace startsecs, but follows it.
func (s *Spec) ReadyDelay() time.Duration {
	if s.ConnectsToOwnSocket(s.Ready) {
		return Seconds(s.StartSecs)
	}
	return 0
}

// readyLimit returns the time from the spawn until a start without a passed ready_check fails.
func (s *Spec) readyLimit() time.Duration {
	return max(s.ReadyDelay()+s.ReadyTimeout, s.ReadyDelay()) // The sum may overflow.
}

// awaitNextReadyCheck postpones the end of ready_timeout until another attempt of the check can have ended.
func (s *step) awaitNextReadyCheck() {
	latest := s.m.Start.Add(s.spec.readyLimit()).Add(maxReadyExtension)
	s.extend(earlier(latest, s.now.Add(nextReadyCheckWithin).Add(s.spec.AliveTimeout)))
}
