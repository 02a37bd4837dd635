package child

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// freePortTimeout limits the attempt to connect to a port that should be free.
const freePortTimeout = time.Second

// portToBeFree returns the port that must be free before a process starts, or 0. If another program listened there,
// that program would pass the ready check, and the ingress would publish it under the domain.
func portToBeFree(spec *process.Spec) int {
	if !spec.HasDomain() && !spec.IsStatic() || spec.Replica == nil {
		return 0
	}
	isHeldByDaemon := slices.ContainsFunc(spec.Sockets, func(socket process.Socket) bool {
		return socket.Network != "unix" && strings.HasSuffix(socket.Address, ":"+strconv.Itoa(spec.Replica.Port))
	})
	if isHeldByDaemon {
		return 0
	}
	return spec.Replica.Port
}

// checkPortIsFree returns a *SpawnError if a port other than 0 accepts connections at 127.0.0.1. It does not bind the
// port, because a child that is forked at that moment would hold the socket until its exec.
func checkPortIsFree(ctx context.Context, port int) error {
	if port == 0 {
		return nil
	}
	dialer := net.Dialer{Timeout: freePortTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return nil
	}
	conn.Close()
	return &SpawnError{
		Text: fmt.Sprintf("the port %d is already in use: stop the process that listens there, or set another port", port),
		Kind: process.SpawnErrPortInUse,
	}
}
