package client

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// heartbeatInterval is the time between two probes of a node while a request to it is open.
	heartbeatInterval = 2 * time.Second
	// maxMissesOfAction is the number of heartbeats in a row that a node may miss during a request that changes
	// something. Giving up loses the result, so the client waits longer than for a request that reads.
	maxMissesOfAction = 3
	// maxMissesOfLastRead applies to a read that no other node can take over. It outlasts a short dropout.
	maxMissesOfLastRead = 2
)

// watchNode cancels the attempt if the node stops responding. A timeout cannot do that, because a healthy node may take
// any time for a stop or a stream. A probe may be stuck behind the attempt's own data, so that data counts as a response.
func (a *attempt) watchNode(ctx context.Context, cancel context.CancelCauseFunc) {
	for misses := 0; wakeup.Sleep(ctx, heartbeatInterval); {
		before := a.transferred.Load()
		_, err := a.cluster.probe(ctx, a.address, nodeTimeout)
		if errors.Is(err, errSilent) && a.transferred.Load() == before {
			misses++
		} else {
			misses = 0
		}
		readsFromRevokedNode := a.isRead && errors.Is(err, errRevoked)
		if misses >= a.maxMisses() || readsFromRevokedNode {
			cancel(err)
			return
		}
	}
}

func (a *attempt) maxMisses() int {
	switch {
	case !a.isRead:
		return maxMissesOfAction
	case a.isLastChoice || a.isStreaming.Load():
		return maxMissesOfLastRead
	}
	return 1
}

// A countedBody adds the bytes that are read from it to a total.
type countedBody struct {
	io.ReadCloser
	total *atomic.Int64
}

func (b countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.total.Add(int64(n))
	return n, err
}
