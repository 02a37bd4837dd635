package server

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
	// unfinishedHeads limits the sum of the bytes in heads that are still arriving, apart from the small ones. A head
	// with many short fields needs twenty times its size in memory.
	unfinishedHeads int64
	// largeHeads limits the memory of the unusually large heads among the open requests.
	largeHeads int64
	// waitingUploads limits the memory of HTTP/2 bodies that their replicas are not reading.
	waitingUploads int64
}

const (
	// smallHead is the size up to which limits.unfinishedHeads ignores a head.
	smallHead = 512
	// headSlack is what net/http adds to Server.MaxHeaderBytes.
	headSlack = 4096
	// reservedFiles is the number of descriptors that connections leave to the rest of the process.
	reservedFiles = 64

	// maxStreams limits the open requests of an HTTP/2 connection.
	maxStreams = 128
	// streamWindow is how many bytes of a body an HTTP/2 client may send ahead. An upload advances by at most this
	// much in each round trip.
	streamWindow = 128 << 10
	// connWindow is the flow-control window of an HTTP/2 connection, and equals the sum of all stream windows. Uploads
	// that wait for a busy replica could fill a smaller window, and so block the upload that the replica is reading.
	connWindow = maxStreams * streamWindow
)

func defaultLimits() limits {
	l := limits{
		headTimeout:     10 * time.Second,
		stallTimeout:    time.Minute,
		idleTimeout:     15 * time.Minute,
		headBytes:       64 << 10,
		conns:           10_000,
		unfinishedHeads: 4 << 20,
		largeHeads:      32 << 20,
		waitingUploads:  64 << 20,
	}
	// A client also needs a descriptor for the connection to its replica.
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) == nil && files.Cur < uint64(2*l.conns+reservedFiles) {
		l.conns = max(1, (int(files.Cur)-reservedFiles)/2)
	}
	return l
}

// forHops returns the limits for requests that other nodes forward. These limits are higher, because those nodes have
// already applied the limits for clients, and have added headers.
func (l limits) forHops() limits {
	l.headBytes *= 4
	l.stallTimeout *= 2
	return l
}
