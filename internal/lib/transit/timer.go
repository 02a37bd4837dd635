package transit

import (
	"context"
	"crypto/tls"
	"net/http/httptrace"
	"sync"
	"time"
)

const (
	// MinTimeout is the shortest timeout for a request whose failure has a cost. It outlasts a dropout of 4 s, after which
	// TCP may not send again until the seventh second.
	MinTimeout = 8 * time.Second
	// MaxExtension limits the time that a slow link adds to a timeout.
	MaxExtension = 15 * time.Second
	// roundTripsPerRequest covers the handshakes, the request, and the retransmission of several lost packets.
	roundTripsPerRequest = 20
	// connectGrace is the minimum timeout of a connection attempt. The round trip is unknown until the attempt ends.
	connectGrace = 3 * time.Second
)

// A Timer calls a function when the requests of a context time out. It is safe for concurrent use.
type Timer struct {
	// outer is the timer of an enclosing context, or nil.
	outer   *Timer
	timeout time.Duration

	mu       sync.Mutex
	timer    *time.Timer
	hasEnded bool
	began    time.Time
	// roundTrip is the longest round-trip time measured so far.
	roundTrip time.Duration
	// connecting holds the start time of each unfinished connection attempt, by address.
	connecting map[string]time.Time
	// handshakeBegan is the start of the latest TLS handshake, which reveals a slow link behind a nearby proxy.
	handshakeBegan time.Time
}

type timerKey struct{}

func timerOf(ctx context.Context) *Timer {
	t, _ := ctx.Value(timerKey{}).(*Timer)
	return t
}

// AfterFunc calls f after the timeout, or later if the requests that use the returned context meet a slow link.
func AfterFunc(ctx context.Context, timeout time.Duration, f func()) (context.Context, *Timer) {
	t := &Timer{outer: timerOf(ctx), timeout: timeout, began: time.Now(), connecting: map[string]time.Time{}}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.timer = time.AfterFunc(timeout, func() {
		if t.expireOrExtend() {
			f()
		}
	})
	return httptrace.WithClientTrace(context.WithValue(ctx, timerKey{}, t), &httptrace.ClientTrace{
		ConnectStart:      t.beginConnect,
		ConnectDone:       t.endConnect,
		TLSHandshakeStart: t.beginHandshake,
		TLSHandshakeDone:  t.endHandshake,
	}), t
}

// NoteRoundTrip reports the round trip of a connection to the timers of ctx. They measure new connections themselves.
func NoteRoundTrip(ctx context.Context, roundTrip time.Duration) {
	for t := timerOf(ctx); t != nil; t = t.outer {
		t.mu.Lock()
		t.roundTrip = max(t.roundTrip, roundTrip)
		t.mu.Unlock()
	}
}

// Stop ends the timer. It returns false if the timer has already expired or been stopped.
func (t *Timer) Stop() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	wasRunning := !t.hasEnded
	t.hasEnded = true
	t.timer.Stop()
	return wasRunning
}

// Restart resets a running timer to its full timeout.
func (t *Timer) Restart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.began = time.Now()
}

// expireOrExtend reports whether the timer expires now. If time remains, it schedules the next check.
func (t *Timer) expireOrExtend() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.hasEnded {
		return false
	}
	allowed := t.timeout + roundTripsPerRequest*t.roundTrip
	for _, since := range t.connecting {
		allowed = max(allowed, since.Sub(t.began)+connectGrace)
	}
	if remaining := min(allowed, t.timeout+MaxExtension) - time.Since(t.began); remaining > 0 {
		t.timer.Reset(remaining)
		return false
	}
	t.hasEnded = true
	return true
}

func (t *Timer) beginConnect(_, address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.connecting[address] = time.Now()
}

func (t *Timer) endConnect(_, address string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if since, isKnown := t.connecting[address]; isKnown && err == nil {
		t.roundTrip = max(t.roundTrip, time.Since(since))
	}
	delete(t.connecting, address)
}

func (t *Timer) beginHandshake() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.handshakeBegan = time.Now()
}

func (t *Timer) endHandshake(_ tls.ConnectionState, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil {
		t.roundTrip = max(t.roundTrip, time.Since(t.handshakeBegan))
	}
}
