package state

import (
	"strings"
	"sync"
)

// logCapture collects log output, one line per message.
type logCapture struct {
	mu  sync.Mutex
	all strings.Builder
}

func (w *logCapture) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.all.Write(p)
}

func (w *logCapture) count(text string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.all.String(), text)
}
