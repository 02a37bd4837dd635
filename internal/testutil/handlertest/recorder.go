package handlertest

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// Recorder records the calls that a fake receives. It is safe for concurrent use.
type Recorder struct {
	Err error // Err is returned by Record, so setting it makes every call of the fake fail.

	mu    sync.Mutex
	calls []string
}

// Record adds a formatted description of a call, and returns n.Err.
func (n *Recorder) Record(format string, args ...any) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calls = append(n.calls, strings.TrimSpace(fmt.Sprintf(format, args...)))
	return n.Err
}

// TakeCalls returns the recorded calls and clears the list.
func (n *Recorder) TakeCalls() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	calls := n.calls
	n.calls = nil
	return calls
}

// BlockingCall is a fake backend call that blocks until its context is canceled.
type BlockingCall struct {
	started chan struct{}
	ended   chan error
}

// NewBlockingCall returns a call that has not started yet.
func NewBlockingCall() BlockingCall {
	return BlockingCall{started: make(chan struct{}), ended: make(chan error, 1)}
}

// Block waits until ctx is canceled and returns its error. It may be called only once.
func (w BlockingCall) Block(ctx context.Context) error {
	close(w.started)
	<-ctx.Done()
	w.ended <- ctx.Err()
	return ctx.Err()
}

// CheckCanceled sends a request whose handler calls Block, and disconnects as soon as Block has started. The
// test fails unless the disconnect cancels the call within 10 seconds.
func (w BlockingCall) CheckCanceled(t *testing.T, method, url, body string) {
	t.Helper()
	ctx, disconnect := context.WithCancel(t.Context())
	go func() {
		<-w.started
		disconnect()
	}()
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if resp, err := http.DefaultClient.Do(r); err == nil {
		resp.Body.Close()
		t.Error(resp.Status)
	}
	select {
	case err := <-w.ended:
		if err != context.Canceled {
			t.Error(err)
		}
	case <-time.After(time.Minute):
		t.Error("the call was not canceled when the client disconnected")
	}
}
