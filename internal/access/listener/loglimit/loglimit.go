package loglimit

import (
	"log/slog"
	"strings"
	"sync"
	"time"
)

const (
	// A Limiter writes at most maxLines lines in each period.
	period   = time.Hour
	maxLines = 100
	// maxValue limits the length of each string attribute in a log line, in bytes.
	maxValue = 300
)

// A Limiter writes the first few warnings of each hour and counts the others. The zero value is ready to use.
type Limiter struct {
	mu         sync.Mutex
	periodEnd  time.Time
	written    int
	suppressed int
}

// Warn is like log.Warn, but shortens long strings, and writes nothing once the limit is reached. The next line that is
// written has the number of omitted lines in the attribute "suppressed".
func (l *Limiter) Warn(log *slog.Logger, msg string, args ...any) {
	suppressed, ok := l.reserveLine()
	if !ok {
		return
	}
	attrs := make([]any, 0, len(args)+2)
	for _, arg := range args {
		if text, ok := arg.(string); ok && len(text) > maxValue {
			arg = strings.ToValidUTF8(text[:maxValue], "") + "…"
		}
		attrs = append(attrs, arg)
	}
	if suppressed > 0 {
		attrs = append(attrs, "suppressed", suppressed)
	}
	log.Warn(msg, attrs...)
}

// reserveLine reports whether a line may be written, and how many were omitted before it.
func (l *Limiter) reserveLine() (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); !now.Before(l.periodEnd) {
		l.periodEnd = now.Add(period)
		l.written = 0
	}
	if l.written == maxLines {
		l.suppressed++
		return 0, false
	}
	l.written++
	suppressed, l.suppressed = l.suppressed, 0
	return suppressed, true
}
