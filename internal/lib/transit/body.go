package transit

import (
	"context"
	"io"
)

// progressBytes is how many bytes of one body count as progress. Short responses do not count, so that a caller that
// repeats a request still times out.
const progressBytes = 16 << 10

// WatchBody returns a body that restarts the timers of ctx as long as its transfer makes progress.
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
