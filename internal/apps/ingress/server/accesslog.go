package server

import (
	"context"
	"encoding/json"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/ingress/proxy"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// maxLogBuffer limits the bytes of the access log that wait for the daemon. They fit into one response.
	maxLogBuffer = 2 << 20
	// maxLoggedText limits each field that a client chooses, so that one client cannot crowd out the lines of others.
	maxLoggedText = 2048
)

// An accessLog holds lines until the daemon fetches them. It drops lines rather than delay a request.
type accessLog struct {
	// added has an element if lines may be waiting.
	added chan struct{}

	mu      sync.Mutex
	lines   []byte
	dropped int
}

func newAccessLog() *accessLog { return &accessLog{added: make(chan struct{}, 1)} }

func (l *accessLog) add(access proxy.Access) {
	for _, text := range []*string{&access.Method, &access.Host, &access.Path} {
		*text = (*text)[:min(len(*text), maxLoggedText)]
	}
	line, err := json.Marshal(access)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || len(l.lines)+len(line) >= maxLogBuffer {
		l.dropped++
		return
	}
	l.lines = append(append(l.lines, line...), '\n')
	wakeup.Send(l.added)
}

// take waits for lines and removes them. It returns none only if ctx is done or finished is closed.
func (l *accessLog) take(ctx context.Context, finished <-chan struct{}) (lines []byte, dropped int) {
	for isFinished := false; len(lines) == 0 && !isFinished; {
		select {
		case <-l.added:
		case <-finished:
			isFinished = true
		case <-ctx.Done():
			return nil, 0
		}
		l.mu.Lock()
		lines, dropped = l.lines, l.dropped
		l.lines, l.dropped = nil, 0
		l.mu.Unlock()
	}
	return lines, dropped
}
