package transit

import (
	"context"
	"io"
)

// progressBytes is the amount of one body that counts as progress. Short responses do not count, so that a caller
// that repeats a question still runs out of time.
const progressBytes = 16 << 10

// WatchBody returns a body that restarts the timers of ctx while it is flowing.
func WatchBody(ctx context.Context, body io.ReadCloser) io.ReadCloser {
	return &watchedBody{ReadCloser: body, timer: timerOf(ctx)}
}

type watchedBody struct {
	io.ReadCloser
	timer *Timer
	// unreported counts the bytes since the last restart.
	unreported int
}

func (b *watchedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.unreported += n
	if b.unreported >= progressBytes {
		b.unreported = 0
		for t := b.timer; t != nil; t = t.outer {
			t.Restart()
		}
	}
	return n, err
}
