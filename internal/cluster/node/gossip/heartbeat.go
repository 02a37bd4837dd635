package gossip

import (
	"context"
	"errors"
	"io"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// heartbeatParam is the query parameter in which a follower requests a heartbeat interval, in milliseconds.
	heartbeatParam = "heartbeat"
	// minHeartbeat is the shortest heartbeat interval that a node grants.
	minHeartbeat = 50 * time.Millisecond
	// heartbeatsPerTimeout is the number of heartbeats that a follower asks for within its timeout.
	heartbeatsPerTimeout = 5
	// confirmSteps is the number of steps into which the second half of the timeout is divided.
	confirmSteps = 5
)

var errNodeTimeout = errors.New("the node was silent for node_timeout")

// formatHeartbeat returns the value of heartbeatParam for a timeout.
func formatHeartbeat(timeout time.Duration) string {
	return strconv.FormatInt((timeout / heartbeatsPerTimeout).Milliseconds(), 10)
}

// parseHeartbeat returns the interval that a node grants for a value of heartbeatParam, or 0 for no heartbeats.
func parseHeartbeat(text string) time.Duration {
	milliseconds, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0
	}
	return min(max(time.Duration(milliseconds)*time.Millisecond, minHeartbeat), keepAlive)
}

// heartbeatMonitor detects that the stream of one peer has been silent for Config.NodeTimeout.
type heartbeatMonitor struct {
	timeout time.Duration
	// askWitnesses asks other nodes to ping the peer. It must not block.
	askWitnesses func()
	// signsOfLife holds a token after data from the peer or a witness's confirmation has arrived.
	signsOfLife chan struct{}
	// isReading is false while the follower is busy, in which case heartbeats may be waiting unread.
	isReading atomic.Bool
}

func newHeartbeatMonitor(timeout time.Duration, askWitnesses func()) *heartbeatMonitor {
	return &heartbeatMonitor{timeout: timeout, askWitnesses: askWitnesses, signsOfLife: make(chan struct{}, 1)}
}

// recordSignOfLife restarts the timeout. It never blocks.
func (m *heartbeatMonitor) recordSignOfLife() {
	wakeup.Send(m.signsOfLife)
}

// waitForTimeout blocks until the peer has been silent for the timeout. It returns false if ctx ends first.
//
// A single timer would also expire while this node is paused, and would blame a peer whose heartbeats are waiting in
// the socket. So the second half of the timeout passes in short steps, and a step counts only if it ends on time.
func (m *heartbeatMonitor) waitForTimeout(ctx context.Context) bool {
	half := m.timeout / 2
	step := half / confirmSteps
	timer := time.NewTimer(half)
	defer timer.Stop()
	// The first half of the timeout is a single wait. The second half is split into confirmSteps short waits
	// (steps), so that a pause of this node shows up as a late step and is not blamed on the peer. stepBegan is
	// when the current step began. It is zero during the first half.
	var stepBegan time.Time
	for steps := 0; steps < confirmSteps; {
		select {
		case <-ctx.Done():
			return false
		case <-m.signsOfLife:
			steps = 0
			stepBegan = time.Time{}
			timer.Reset(half)
		case <-timer.C:
			if !m.isReading.Load() {
				steps = 0
			} else if time.Since(stepBegan) < 2*step {
				steps++
			}
			stepBegan = time.Now()
			timer.Reset(step)
			m.askWitnesses()
		}
	}
	return true
}

// monitoredReader reports every byte of a stream as a sign of life, because a large snapshot on a slow network may
// take longer than the timeout.
type monitoredReader struct {
	stream  io.Reader
	monitor *heartbeatMonitor
}

func (r monitoredReader) Read(p []byte) (int, error) {
	r.monitor.isReading.Store(true)
	defer r.monitor.isReading.Store(false)
	n, err := r.stream.Read(p)
	if n > 0 {
		r.monitor.recordSignOfLife()
	}
	return n, err
}
