package ingress

import (
	"time"

	"golang.org/x/sys/unix"
)

// limits bounds the time and the memory that the clients of one HTTP server can occupy.
type limits struct {
	// headTimeout applies to the TLS handshake, and again to the head of a request.
	headTimeout time.Duration
	// stallTimeout is how long a client may pause while it sends or receives a body.
	stallTimeout time.Duration
	idleTimeout  time.Duration
	headBytes    int
	conns        int
	// largeHeads limits the connections that have sent more than smallHead bytes of an unfinished head.
	largeHeads int
}

const (
	smallHead = 8 << 10
	// headSlack is what net/http adds to Server.MaxHeaderBytes.
	headSlack = 4096
	// reservedFiles is the number of descriptors that connections leave to the rest of the process.
	reservedFiles = 64
)

func defaultLimits() limits {
	l := limits{
		headTimeout:  10 * time.Second,
		stallTimeout: time.Minute,
		idleTimeout:  15 * time.Minute,
		headBytes:    64 << 10,
		conns:        10_000,
		largeHeads:   256,
	}
	// A client also needs a descriptor for the connection to its replica.
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) == nil && files.Cur < uint64(2*l.conns+reservedFiles) {
		l.conns = max(1, (int(files.Cur)-reservedFiles)/2)
	}
	return l
}

// forHops returns the limits for other nodes. They have applied the limits for clients, and have added headers.
func (l limits) forHops() limits {
	l.headBytes *= 4
	l.stallTimeout *= 2
	return l
}
